#include "consensus/parts/engine_state.h"

#include <utility>

#include "base/assert.h"
#include "base/log.h"

namespace conclave::consensus {

EngineState::EngineState(const char* engine, Config configuration, const Recovered& recovered)
    : name(engine),
      shared_config(std::make_shared<const Config>(std::move(configuration))),
      random(config.seed ^ (uint64_t{config.self.value} << 56)),
      distance(config),
      patience(config),
      memberships(config, recovered.membership, recovered.snapshot_index),
      given(recovered.snapshot_index) {
  CONCLAVE_ASSERT(config.heartbeat < config.promise);
  CONCLAVE_ASSERT(config.promise <= config.election_timeout_min);
  CONCLAVE_ASSERT(config.election_timeout_min <= config.election_timeout_max);
}

void EngineState::fold(StateFold& fold) const {
  fold.add(given, distance.get().us);
  for (size_t id = 0; backlogged.any() && id < backlogged.size(); ++id) fold.add(backlogged.test(id));
  patience.fold(fold);
  memberships.fold(fold);
  outbox.fold(fold);
}

void EngineState::log_drop(ReplicaId from, std::string_view what) const {
  log::warning(name, "dropped a message", {{"from", to_string(from)}, {"why", what}});
}

}  // namespace conclave::consensus
