conclave_module(services/dns COLD
  DEPS admin/session server frontend/dns cli/options cli/command process wire/http os base
  LIBS fmt::fmt)
