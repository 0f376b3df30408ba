conclave_module(tracker DEPS base LIBS fmt::fmt)
