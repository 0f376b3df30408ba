conclave_module(client/rollout COLD PLANTED follow.cc
  DEPS client/recipes client/chubby client/rollout/core wire/http env base LIBS fmt::fmt TEST_DEPS sim/world)
