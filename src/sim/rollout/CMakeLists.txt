conclave_module(sim/rollout DEPS rollout tracker sim/check base LIBS fmt::fmt)
