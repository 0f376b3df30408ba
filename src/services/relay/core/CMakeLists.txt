conclave_module(services/relay/core DEPS wire/http2 wire/etcd env base LIBS fmt::fmt)
