conclave_module(services/proxy COLD
  DEPS client/blocking/tls services/proxy/core cli/options cli/command process os base
  LIBS fmt::fmt)
