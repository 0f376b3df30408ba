conclave_module(admin/cells SLOW
  DEPS health admin/member admin/backup admin/session server admin/backup/source admin/backup/core cli/options client/chubby
       cli/command os env base base/printing
  LIBS fmt::fmt Threads::Threads)
