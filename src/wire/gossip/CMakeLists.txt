conclave_module(wire/gossip DEPS wire/seal gossip base LIBS OpenSSL::Crypto fmt::fmt)
