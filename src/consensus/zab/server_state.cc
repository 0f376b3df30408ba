#include "consensus/zab/server_state.h"

#include <utility>

#include "consensus/zab/engine.h"

namespace conclave::zab {
namespace {

constexpr consensus::LogWords kWords{.round = "epoch",
                                     .stands = "starting an election",
                                     .elected = "a majority accepted this replica's epoch",
                                     .split = "another replica proposed the same epoch",
                                     .unanswered = "no majority accepted the proposed epoch in time"};

}  // namespace

ServerState::ServerState(consensus::Config configuration, consensus::Recovered recovered)
    : LogState("zab", kWords, std::move(configuration), recovered, OwnWords::of(recovered.hard_state).owed),
      current(OwnWords::of(recovered.hard_state).current) {}

void ServerState::fold(consensus::StateFold& fold) const {
  LogState::fold(fold);
  fold.add(current, outbox.persists_ahead(current_persist_));
}

uint64_t current_epoch(const consensus::HardState& state) {
  return OwnWords::of(state).current;
}

std::string describe(const consensus::HardState& state) {
  const OwnWords words = OwnWords::of(state);
  std::string out;
  if (words.current != 0) out = "current=" + std::to_string(words.current);
  if (words.owed != Index()) out.append(out.empty() ? "" : " ").append("owed=" + to_string(words.owed));
  return out;
}

}  // namespace conclave::zab
