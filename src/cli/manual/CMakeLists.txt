conclave_module(cli/manual COLD
  DEPS cli/command base base/printing
  LIBS fmt::fmt)
target_compile_definitions(conclave_cli_manual PRIVATE CONCLAVE_VERSION="${PROJECT_VERSION}")
