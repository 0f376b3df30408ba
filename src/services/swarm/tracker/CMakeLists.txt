conclave_module(services/swarm/tracker DEPS base LIBS fmt::fmt)
