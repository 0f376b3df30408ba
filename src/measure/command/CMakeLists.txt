conclave_module(measure/command SLOW
  DEPS measure/bench measure/engines measure/gossip measure/roofline cli/command
  LIBS fmt::fmt)
