conclave_module(admin/chubby SLOW
  DEPS admin/session client/chubby cli/command settings state/service os state/tree wire/chubby base
       base/printing
  LIBS fmt::fmt TEST_DEPS sim/world)
