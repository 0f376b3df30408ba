conclave_module(cli/options COLD
  DEPS cli/command process settings os security/tls env base
  LIBS fmt::fmt)
