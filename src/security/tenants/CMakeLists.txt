conclave_module(security/tenants PLANTED pace.cc DEPS state/service state/tree state/txn base LIBS fmt::fmt)
