conclave_module(services/ensemble/core
  DEPS frontend/zookeeper admin/migrate/core admin/backup/core consensus/paxos wire/apache wire/zookeeper state/service state/tree state/txn env base LIBS fmt::fmt
  TEST_DEPS sim/world)
