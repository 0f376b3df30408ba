conclave_module(admin/migrate SLOW
  DEPS admin/member server wire/apache admin/backup admin/backup/source admin/backup/core cli/options client/zookeeper admin/migrate/core cli/command
       consensus/factory storage os os/log env state/keys base base/printing
  LIBS fmt::fmt)
