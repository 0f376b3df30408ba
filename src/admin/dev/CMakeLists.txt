conclave_module(admin/dev SLOW
  DEPS health admin/session client/zookeeper cli/command consensus/factory os os/log env base
  LIBS fmt::fmt TEST_DEPS server)
