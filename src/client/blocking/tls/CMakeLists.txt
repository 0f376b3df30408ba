# Apart, since it needs OpenSSL: conclave::tls.
conclave_module(client/blocking/tls DEPS client/chubby security/tls os env base LIBS fmt::fmt TEST_DEPS sim/world)
