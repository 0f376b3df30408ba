conclave_module(registry COLD DEPS wire/http wire/gossip gossip env base LIBS fmt::fmt ${Z_LIBRARY} TEST_DEPS sim/world)
