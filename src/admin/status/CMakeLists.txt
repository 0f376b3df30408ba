conclave_module(admin/status SLOW
  DEPS health admin/member admin/session cli/options cli/command
  LIBS fmt::fmt)
