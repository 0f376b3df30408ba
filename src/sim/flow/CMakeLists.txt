conclave_module(sim/flow COLD FINDS_PLANTS
  DEPS client/flow flow sim/cluster sim/world sim/check client/chubby frontend/chubby frontend/zookeeper replica
       state/service env base
  LIBS fmt::fmt)
