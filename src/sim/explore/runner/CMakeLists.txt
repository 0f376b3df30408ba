conclave_module(sim/explore/runner SLOW
  DEPS sim/explore cli/command consensus/factory
  LIBS fmt::fmt)
