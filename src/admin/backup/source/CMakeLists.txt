conclave_module(admin/backup/source SLOW
  DEPS admin/backup/core os base
  LIBS fmt::fmt Threads::Threads TEST_DEPS env state/service storage)
