conclave_module(services/etcd/core
  DEPS admin/backup/core consensus/paxos wire/bolt wire/etcd state/service state/keys state/txn env base base/printing
  LIBS fmt::fmt OpenSSL::Crypto)
