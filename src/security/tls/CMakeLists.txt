conclave_module(security/tls PLANTED replica_check.cc DEPS env base LIBS OpenSSL::SSL OpenSSL::Crypto fmt::fmt TEST_DEPS sim/world)

# The installed library keeps its released name.
set_target_properties(conclave_security_tls PROPERTIES OUTPUT_NAME conclave_tls EXPORT_NAME conclave_tls)
