conclave_module(group/testing FINDS_PLANTS DEPS group base LIBS fmt::fmt absl::flat_hash_map absl::flat_hash_set absl::node_hash_map)
