conclave_module(state/keys
  PLANTED course.cc keyspace.cc planner/planner.cc snapshot/loader.cc
  DEPS base
  LIBS fmt::fmt absl::btree absl::function_ref absl::inlined_vector)
