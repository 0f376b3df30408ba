conclave_module(security/audit PLANTED filter.cc DEPS state/txn base)
