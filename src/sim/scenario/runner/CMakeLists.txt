conclave_module(sim/scenario/runner COLD
  DEPS sim/scenario cli/command consensus/factory settings base
  LIBS fmt::fmt)
target_compile_definitions(sim_scenario_runner_test PRIVATE CONCLAVE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
# Scenarios of bugs that are planted fail with the bug on.
conclave_planted_program(planted_sim_scenario_runner_test sim_scenario_runner_test)
add_dependencies(planted_tests planted_sim_scenario_runner_test)
