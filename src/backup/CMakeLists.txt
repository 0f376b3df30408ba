conclave_module(backup
  PLANTED held_state.cc new_cell.cc
  DEPS state/keys state/service state/txn storage consensus/factory consensus/api commit env base LIBS fmt::fmt TEST_DEPS sim/world)
