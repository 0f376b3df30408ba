conclave_module(client/rollout COLD PLANTED follow.cc
  DEPS client/recipes client/chubby rollout http env base LIBS fmt::fmt TEST_DEPS sim/world)
