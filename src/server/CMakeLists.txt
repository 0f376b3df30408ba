if(HAS_KERBEROS)
  set(unused login/no_kerberos.cc)
  set(kerberos ${GSSAPI_LIBRARY})
else()
  set(unused login/kerberos.cc login/kerberos_test.cc)
  set(defines CONCLAVE_WITHOUT_KERBEROS)
endif()

conclave_module(server COLD DEFINES ${defines} WITHOUT ${unused}
  DEPS health wire/admin wire/etcd process page/recording page settings security/tenants registry wire/http wire/gossip gossip frontend/zookeeper frontend/chubby frontend/etcd state/keys client/zookeeper
       wire/zookeeper wire/chubby wire/peer security/audit replica storage
       state/service commit consensus/factory security/tls security/sasl security/login os os/log env base/printing base/version base
  LIBS fmt::fmt ${MICROHTTPD_LIBRARY} ${kerberos} TEST_DEPS sim/world)
