conclave_module(frontend/zookeeper
  PLANTED connection.cc connection/handshake.cc requests/pipeline.cc requests/set_watches.cc requests/throttle.cc watches/watch_manager.cc
  DEPS wire/admin security/tenants security/sasl security/login security/audit wire/zookeeper state/service state/tree state/session state/txn env base/printing base
  LIBS absl::btree absl::flat_hash_map absl::flat_hash_set fmt::fmt)
