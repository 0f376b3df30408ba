conclave_module(sim/group COLD FINDS_PLANTS
  DEPS sim/cluster sim/world sim/check client/group client/chubby group frontend/chubby frontend/zookeeper replica
       state/service env base
  LIBS fmt::fmt)
