find_library(MICROHTTPD_LIBRARY microhttpd REQUIRED)
find_library(GSSAPI_LIBRARY gssapi_krb5 REQUIRED)

conclave_module(server COLD
  DEPS recording page settings tenants registry http wire/gossip gossip frontend/zookeeper frontend/chubby frontend/etcd state/keys client/zookeeper
       wire/zookeeper wire/chubby wire/peer audit replica storage
       state/service commit consensus/factory tls sasl login os os/log env base/printing base/version base
  LIBS fmt::fmt ${MICROHTTPD_LIBRARY} ${GSSAPI_LIBRARY} TEST_DEPS sim/world)
target_compile_definitions(server_test PRIVATE CONCLAVE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
