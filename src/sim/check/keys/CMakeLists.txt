conclave_module(sim/check/keys DEPS wire/etcd state/keys base LIBS fmt::fmt)
