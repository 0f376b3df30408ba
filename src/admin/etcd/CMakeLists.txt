conclave_module(admin/etcd COLD
  DEPS admin/backup admin/session cli/options cli/command security/login settings state/keys os wire/bolt wire/etcd wire/http
       env base base/printing
  LIBS fmt::fmt)
