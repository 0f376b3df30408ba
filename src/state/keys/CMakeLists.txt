conclave_module(state/keys
  PLANTED course.cc keyspace.cc packing/values.cc planner/planner.cc snapshot/cursor.cc snapshot/loader.cc
  DEPS base
  LIBS ${ZSTD_LIBRARY} fmt::fmt absl::btree absl::flat_hash_map absl::function_ref absl::inlined_vector)
