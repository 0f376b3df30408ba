conclave_module(wire/http COLD DEPS env base LIBS fmt::fmt TEST_DEPS sim/world)
