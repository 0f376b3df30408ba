conclave_module(process COLD
  DEPS os os/log security/tls wire/http env base base/version
  LIBS fmt::fmt)
