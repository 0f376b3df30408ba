conclave_module(admin/member COLD
  DEPS admin/shell admin/session cli/options client/zookeeper cli/command settings state/txn wire/zookeeper env base base/printing
  LIBS fmt::fmt Threads::Threads)
