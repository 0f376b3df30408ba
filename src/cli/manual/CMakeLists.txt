conclave_module(cli/manual SLOW
  DEPS cli/command base base/printing
  LIBS fmt::fmt DEFINES CONCLAVE_VERSION="${PROJECT_VERSION}")
