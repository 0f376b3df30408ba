conclave_module(admin/doctor SLOW
  DEPS health admin/member admin/session cli/options cli/command base/printing base
  LIBS fmt::fmt)
