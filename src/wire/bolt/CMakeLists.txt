conclave_module(wire/bolt DEPS base LIBS OpenSSL::Crypto fmt::fmt)
