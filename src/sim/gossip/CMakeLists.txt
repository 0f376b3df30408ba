conclave_module(sim/gossip FINDS_PLANTS DEPS gossip sim/check base LIBS fmt::fmt)
