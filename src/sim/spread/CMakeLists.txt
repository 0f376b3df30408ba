conclave_module(sim/spread COLD
  DEPS sim/cluster sim/world sim/check client/chubby frontend/chubby frontend/zookeeper replica state/service
       consensus/factory env base
  LIBS fmt::fmt)
