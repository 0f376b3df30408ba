conclave_module(frontend/etcd
  PLANTED calls/kv_calls.cc watches/catch_up.cc watches/watches.cc
  DEPS wire/bolt wire/etcd wire/http wire/http2 security/login security/audit security/tenants state/service state/keys state/txn env base
  LIBS fmt::fmt)
