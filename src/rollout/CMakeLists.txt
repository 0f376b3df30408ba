conclave_module(rollout PLANTED controller.cc follower.cc target.cc DEPS base LIBS fmt::fmt)
