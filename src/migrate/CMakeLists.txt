conclave_module(migrate
  DEPS wire/apache wire/zookeeper state/service state/tree state/txn env base LIBS fmt::fmt ${Z_LIBRARY} TEST_DEPS sim/world)
