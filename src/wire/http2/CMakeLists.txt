conclave_module(wire/http2 DEPS wire/etcd env base LIBS ${NGHTTP2_LIBRARY} fmt::fmt)
