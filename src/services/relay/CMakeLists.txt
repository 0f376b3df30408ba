conclave_module(services/relay COLD
  DEPS cli/options cli/command process services/relay/core os security/tls wire/http env base
  LIBS fmt::fmt)
