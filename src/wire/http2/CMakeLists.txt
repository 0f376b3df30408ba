conclave_module(wire/http2 DEPS wire/etcd env base LIBS ${NGHTTP2_LIBRARY} ${Z_LIBRARY} fmt::fmt)
