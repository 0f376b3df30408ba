conclave_module(frontend/chubby
  PLANTED gate/gate.cc locks/lock_queue.cc
  DEPS security/tenants wire/chubby wire/peer security/login security/audit state/service state/tree state/session state/lock state/txn commit env base
  LIBS absl::btree fmt::fmt)
