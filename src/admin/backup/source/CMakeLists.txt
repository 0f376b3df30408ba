conclave_module(admin/backup/source COLD
  DEPS admin/backup/core os base
  LIBS fmt::fmt Threads::Threads TEST_DEPS env state/service storage)
