conclave_module(services/agent COLD
  DEPS admin/session server cli/options client/chubby cli/command registry process settings os wire/http env base
  LIBS fmt::fmt)
