conclave_module(security/sasl PLANTED digest_md5.cc DEPS base LIBS OpenSSL::Crypto fmt::fmt)
