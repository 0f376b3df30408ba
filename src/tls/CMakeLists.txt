conclave_module(tls PLANTED replica_check.cc DEPS env base LIBS OpenSSL::SSL OpenSSL::Crypto fmt::fmt TEST_DEPS sim/world)
