conclave_module(state/txn APART transaction.cc DEPS state/keys commit base/printing base LIBS fmt::fmt)
