conclave_module(admin/session SLOW
  DEPS health client/blocking/tls cli/options client/chubby client/zookeeper cli/command process settings os security/tls
       wire/zookeeper env base base/printing
  LIBS fmt::fmt Threads::Threads)
