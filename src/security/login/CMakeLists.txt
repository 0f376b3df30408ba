conclave_module(security/login PLANTED password_checks.cc DEPS state/txn env base LIBS OpenSSL::Crypto ${CRYPT_LIBRARY} fmt::fmt)
