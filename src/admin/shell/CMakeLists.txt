conclave_module(admin/shell SLOW
  DEPS admin/session cli/options client/zookeeper cli/command settings os os/log wire/zookeeper env base base/printing
  LIBS fmt::fmt ${EDIT_LIBRARY})
