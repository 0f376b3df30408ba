conclave_module(sim/mirror COLD FINDS_PLANTS
  DEPS services/mirror/core sim/cluster sim/world sim/check client/zookeeper replica state/service state/tree consensus/factory env base
  LIBS fmt::fmt)
