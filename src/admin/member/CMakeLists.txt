conclave_module(admin/member SLOW
  DEPS health wire/admin admin/shell admin/session cli/options client/zookeeper cli/command settings state/txn wire/zookeeper env base base/printing
  LIBS fmt::fmt Threads::Threads)
