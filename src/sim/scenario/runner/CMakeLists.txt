conclave_module(sim/scenario/runner SLOW FINDS_PLANTS
  DEPS sim/scenario cli/command consensus/factory settings base
  LIBS fmt::fmt TEST_LIBS source_directory)
