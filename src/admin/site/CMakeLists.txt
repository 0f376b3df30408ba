conclave_module(admin/site SLOW
  DEPS health wire/admin admin/backup admin/session server admin/backup/source admin/backup/core cli/options client/zookeeper replica
       cli/command consensus/factory storage os os/log state/txn env base
  LIBS fmt::fmt)
