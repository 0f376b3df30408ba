conclave_module(sim/recording SLOW
  DEPS page/recording sim/cluster sim/world frontend/chubby replica state/service state/txn consensus/factory consensus/api wire/peer wire/chubby wire/zookeeper env base
  LIBS fmt::fmt)
