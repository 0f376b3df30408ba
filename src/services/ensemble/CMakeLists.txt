conclave_module(services/ensemble COLD
  DEPS admin/backup/core admin/backup/source consensus/factory admin/migrate admin/subtree server services/ensemble/core frontend/zookeeper cli/options admin/migrate/core
       cli/command process settings wire/apache os security/sasl wire/zookeeper env base
  LIBS fmt::fmt Threads::Threads TEST_DEPS security/tls)
