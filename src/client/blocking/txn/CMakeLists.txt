# conclave::txn. Databases are libraries of their own, since each needs its client library.
conclave_module(client/blocking/txn DEPS commit client/blocking client/chubby env base LIBS fmt::fmt Threads::Threads TEST_DEPS sim/world)
