conclave_module(admin/doctor SLOW
  DEPS admin/status admin/member admin/session cli/options cli/command wire/zookeeper base/printing base
  LIBS fmt::fmt)
