conclave_module(services/etcd COLD
  DEPS services/etcd/core admin/etcd/convert admin/backup/core admin/backup/source consensus/factory server frontend/etcd
       cli/command process settings security/login state/keys wire/bolt wire/etcd wire/http os env base base/printing base/version
  LIBS fmt::fmt)
