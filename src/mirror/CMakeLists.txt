conclave_module(mirror
  PLANTED brake.cc mirror.cc target.cc
  DEPS subtree client/zookeeper state/service state/tree env base
  LIBS fmt::fmt)
