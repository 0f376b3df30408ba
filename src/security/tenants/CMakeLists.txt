conclave_module(security/tenants PLANTED pace.cc DEPS state/service state/keys state/tree state/txn base LIBS fmt::fmt)
