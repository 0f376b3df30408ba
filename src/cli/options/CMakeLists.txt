conclave_module(cli/options SLOW
  DEPS cli/command process settings os security/tls env base
  LIBS fmt::fmt)
