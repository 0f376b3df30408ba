conclave_module(measure/command COLD
  DEPS measure/bench measure/engines measure/gossip measure/roofline cli/command
  LIBS fmt::fmt)
