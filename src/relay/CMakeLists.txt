conclave_module(relay DEPS wire/etcd env base LIBS ${NGHTTP2_LIBRARY} fmt::fmt)
