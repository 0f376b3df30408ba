conclave_module(sasl PLANTED digest_md5.cc DEPS base LIBS OpenSSL::Crypto fmt::fmt)
