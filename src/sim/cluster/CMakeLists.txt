conclave_module(sim/cluster
  APART clients/lock_stranger.cc
  DEPS health security/tenants admin/backup/core sim/world sim/check sim/check/keys frontend/etcd frontend/zookeeper frontend/chubby client/zookeeper client/chubby services/proxy/core commit replica state/service state/txn storage consensus/factory
       consensus/api state/keys wire/etcd wire/chubby wire/peer env base
  LIBS fmt::fmt)
