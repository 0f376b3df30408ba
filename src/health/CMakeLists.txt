conclave_module(health COLD DEPS wire/admin wire/zookeeper env base/printing base LIBS fmt::fmt)
