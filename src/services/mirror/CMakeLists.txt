conclave_module(services/mirror SLOW
  DEPS admin/subtree services/mirror/core client/subtree cli/options cli/command process os/log state/tree base
       base/printing
  LIBS fmt::fmt)
