if(HAS_KERBEROS)
  set(unused login/no_kerberos.cc)
  set(kerberos ${GSSAPI_LIBRARY})
else()
  set(unused login/kerberos.cc login/kerberos_test.cc)
endif()

conclave_module(server COLD WITHOUT ${unused}
  DEPS process page/recording page settings security/tenants registry wire/http wire/gossip gossip frontend/zookeeper frontend/chubby frontend/etcd state/keys client/zookeeper
       wire/zookeeper wire/chubby wire/peer security/audit replica storage
       state/service commit consensus/factory security/tls security/sasl security/login os os/log env base/printing base/version base
  LIBS fmt::fmt ${MICROHTTPD_LIBRARY} ${kerberos} TEST_DEPS sim/world)
target_compile_definitions(server_test PRIVATE CONCLAVE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
if(NOT HAS_KERBEROS)
  target_compile_definitions(server_test PRIVATE CONCLAVE_WITHOUT_KERBEROS)
endif()
