conclave_module(admin/status SLOW
  DEPS admin/member admin/session cli/options cli/command
  LIBS fmt::fmt)
