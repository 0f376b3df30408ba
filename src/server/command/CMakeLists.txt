conclave_module(server/command SLOW
  DEPS admin/doctor admin/session server admin/backup/source cli/options cli/command consensus/factory process settings os
       base/printing
  LIBS fmt::fmt)
