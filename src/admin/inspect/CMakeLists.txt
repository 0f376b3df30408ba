conclave_module(admin/inspect SLOW
  DEPS cli/options cli/command consensus/factory storage os os/log state/txn base/printing
  LIBS fmt::fmt)
