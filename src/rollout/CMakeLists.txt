conclave_module(rollout PLANTED controller.cc fleet.cc follower.cc target.cc DEPS base LIBS fmt::fmt)
