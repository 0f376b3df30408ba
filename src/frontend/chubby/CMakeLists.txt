conclave_module(frontend/chubby
  PLANTED gate/gate.cc locks/lock_queue.cc
  DEPS tenants wire/chubby login audit state/service state/tree state/session state/lock state/txn commit env base
  LIBS absl::btree fmt::fmt)
