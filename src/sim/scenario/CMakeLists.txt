conclave_module(sim/scenario SLOW
  APART engine_stage.cc
  DEPS page/recording sim/recording sim/cluster sim/explore sim/world sim/check client/zookeeper client/chubby replica state/service state/txn
       consensus/factory consensus/paxos consensus/api commit gossip sim/lessons sim/gossip wire/chubby wire/zookeeper env base
  LIBS fmt::fmt)
