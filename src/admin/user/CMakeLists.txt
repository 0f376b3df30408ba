conclave_module(admin/user SLOW
  DEPS admin/subtree server cli/options cli/command security/login os base/printing
  LIBS fmt::fmt)
