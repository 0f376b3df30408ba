conclave_module(admin/migrate/core
  DEPS wire/apache wire/zookeeper state/service state/tree state/txn env base LIBS fmt::fmt ${Z_LIBRARY} ${SNAPPY_LIBRARY} TEST_DEPS sim/world)
