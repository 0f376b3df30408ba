conclave_module(admin/user COLD
  DEPS admin/subtree server cli/options cli/command security/login os base/printing
  LIBS fmt::fmt)
