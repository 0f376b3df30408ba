conclave_module(sim/flow COLD
  DEPS client/flow flow sim/cluster sim/world sim/check client/chubby frontend/chubby frontend/zookeeper replica
       state/service env base
  LIBS fmt::fmt)

# Its trials find the planted bugs of flows.
conclave_planted_program(planted_sim_flow_test sim_flow_test)
add_dependencies(planted_tests planted_sim_flow_test)
