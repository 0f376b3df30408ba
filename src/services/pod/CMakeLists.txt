conclave_module(services/pod SLOW
  DEPS health admin/member admin/session server cli/options replica cli/command process security/login settings storage os
       security/tls wire/http wire/zookeeper env base base/printing
  LIBS fmt::fmt Threads::Threads)
