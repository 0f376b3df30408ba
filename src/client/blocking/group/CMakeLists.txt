# conclave::group
conclave_module(client/blocking/group DEPS client/group group client/blocking os env base LIBS fmt::fmt Threads::Threads TEST_DEPS sim/world)
