conclave_module(services/relay/core DEPS wire/etcd env base LIBS ${NGHTTP2_LIBRARY} fmt::fmt)
