conclave_module(cli/command SLOW APART parser.cc
  DEPS settings base base/printing
  LIBS fmt::fmt)
