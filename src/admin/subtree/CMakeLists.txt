conclave_module(admin/subtree COLD
  DEPS admin/backup admin/session admin/subtree/nodes client/subtree cli/options client/chubby client/zookeeper
       cli/command os state/tree commit env base base/printing
  LIBS fmt::fmt)
