conclave_module(client/rollout/core PLANTED controller.cc fleet.cc follower.cc target.cc DEPS base LIBS fmt::fmt)
