conclave_module(sim/group COLD
  DEPS sim/cluster sim/world sim/check client/group client/chubby group frontend/chubby frontend/zookeeper replica
       state/service env base
  LIBS fmt::fmt)

# Its trials find the planted bugs of groups.
conclave_planted_program(planted_sim_group_test sim_group_test)
add_dependencies(planted_tests planted_sim_group_test)
