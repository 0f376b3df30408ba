conclave_module(services/mirror/core
  PLANTED brake.cc mirror.cc target.cc
  DEPS client/subtree client/zookeeper state/service state/tree env base
  LIBS fmt::fmt)
