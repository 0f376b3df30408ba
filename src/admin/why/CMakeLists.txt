conclave_module(admin/why SLOW
  DEPS admin/member admin/session server cli/options client/zookeeper cli/command settings os os/log env base
       base/printing health
  LIBS fmt::fmt)
