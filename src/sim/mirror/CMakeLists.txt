conclave_module(sim/mirror COLD
  DEPS services/mirror/core sim/cluster sim/world sim/check client/zookeeper replica state/service state/tree consensus/factory env base
  LIBS fmt::fmt)

# Its trials find the planted bugs of mirrors.
conclave_planted_program(planted_sim_mirror_test sim_mirror_test)
add_dependencies(planted_tests planted_sim_mirror_test)
