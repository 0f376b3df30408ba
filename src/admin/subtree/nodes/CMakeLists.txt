conclave_module(admin/subtree/nodes COLD
  DEPS client/subtree client/zookeeper settings state/tree base base/printing
  LIBS fmt::fmt)
