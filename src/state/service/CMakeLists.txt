conclave_module(state/service
  PLANTED applier.cc service_state.cc evaluate/evaluator.cc evaluate/growth.cc evaluate/overlay.cc evaluate/planner.cc service.cc
          scrub/scrub.cc
  DEPS state/keys state/tree state/session state/lock state/txn commit base
  LIBS fmt::fmt absl::btree absl::flat_hash_map absl::flat_hash_set absl::inlined_vector)
