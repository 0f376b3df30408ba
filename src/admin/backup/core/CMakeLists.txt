conclave_module(admin/backup/core
  PLANTED archive.cc held_state.cc history.cc new_cell.cc
  DEPS state/keys state/service state/txn storage consensus/factory consensus/api commit env base LIBS fmt::fmt TEST_DEPS sim/world)
