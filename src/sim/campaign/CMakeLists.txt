conclave_module(sim/campaign COLD
  DEPS sim/flow sim/group sim/mirror sim/recording sim/rollout sim/spread sim/cluster cli/command consensus/factory
       sim/gossip page base
  LIBS fmt::fmt Threads::Threads DEFINES CONCLAVE_VERSION="${PROJECT_VERSION}")
