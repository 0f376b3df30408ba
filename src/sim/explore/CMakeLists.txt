conclave_module(sim/explore FINDS_PLANTS DEPS consensus/factory consensus/api base LIBS absl::flat_hash_map absl::flat_hash_set)
