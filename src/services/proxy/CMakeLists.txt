conclave_module(services/proxy SLOW
  DEPS client/blocking/tls services/proxy/core cli/options cli/command process os base
  LIBS fmt::fmt)
