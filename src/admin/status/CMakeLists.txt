conclave_module(admin/status COLD
  DEPS admin/member admin/session cli/options cli/command
  LIBS fmt::fmt)
