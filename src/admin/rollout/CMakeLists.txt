conclave_module(admin/rollout SLOW
  DEPS admin/chubby admin/session client/rollout cli/options cli/command registry client/rollout/core base/printing
  LIBS fmt::fmt)
