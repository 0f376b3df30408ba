conclave_module(wire/seal DEPS base LIBS OpenSSL::Crypto)
