conclave_module(cli/server SLOW
  DEPS admin/session server admin/backup/source cli/options cli/command consensus/factory process settings os
       base/printing
  LIBS fmt::fmt)
