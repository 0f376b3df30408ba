conclave_module(cli/command COLD APART parser.cc
  DEPS settings base base/printing
  LIBS fmt::fmt)
