conclave_module(admin/backup SLOW FINDS_PLANTS
  DEPS admin/session server admin/backup/source admin/backup/core cli/options client/zookeeper cli/command
       consensus/factory process state/service storage os os/log consensus/api env state/keys base base/printing
  LIBS fmt::fmt Threads::Threads TEST_DEPS commit replica sim/world)
