conclave_module(sim/rollout COLD
  DEPS client/rollout client/chubby client/rollout/core services/swarm/tracker wire/http sim/cluster sim/world sim/check frontend/chubby
       frontend/zookeeper replica state/service consensus/factory env base
  LIBS fmt::fmt)
