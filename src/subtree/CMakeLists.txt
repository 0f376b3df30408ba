conclave_module(subtree COLD DEPS client/zookeeper state/tree env base)
