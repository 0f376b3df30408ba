conclave_module(registry COLD DEPS wire/http wire/gossip gossip env base LIBS fmt::fmt TEST_DEPS sim/world)
