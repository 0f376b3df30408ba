conclave_module(admin/group SLOW
  DEPS admin/chubby admin/session client/group cli/command group os wire/seal env base base/printing
  LIBS fmt::fmt TEST_DEPS client/chubby sim/world)
