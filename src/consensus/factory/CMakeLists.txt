conclave_module(consensus/factory FINDS_PLANTS
  DEPS consensus/paxos consensus/raft consensus/zab consensus/api base
  TEST_DEPS consensus/testing)
