conclave_module(admin/maintenance SLOW
  DEPS admin/member admin/session client/zookeeper cli/command settings state/txn wire/zookeeper base
  LIBS fmt::fmt)
