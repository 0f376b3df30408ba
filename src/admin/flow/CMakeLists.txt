conclave_module(admin/flow SLOW
  DEPS admin/chubby admin/session client/flow cli/options cli/command flow os base/printing
  LIBS fmt::fmt)
