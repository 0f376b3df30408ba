conclave_module(sim/lessons DEPS base)
