conclave_module(sim/explore/runner COLD
  DEPS sim/explore cli/command consensus/factory
  LIBS fmt::fmt)
