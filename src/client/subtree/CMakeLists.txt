conclave_module(client/subtree COLD DEPS client/zookeeper state/tree env base)
