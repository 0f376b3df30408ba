#include "consensus/raft/server_state.h"

#include <utility>

#include "consensus/raft/engine.h"

namespace conclave::raft {
namespace {

constexpr consensus::LogWords kWords{
    .round = "term",
    .stands = "starting an election",
    .elected = "a majority voted for this replica",
    .split = "the vote is split: some replicas refused this candidate, and the election timed out",
    .unanswered = "the election timed out without votes from a majority"};

}  // namespace

ServerState::ServerState(consensus::Config configuration, consensus::Recovered recovered)
    : LogState("raft", kWords, std::move(configuration), recovered, OwnWords::of(recovered.hard_state).owed) {}

std::string describe(const consensus::HardState& state) {
  const Index owed = OwnWords::of(state).owed;
  return owed == Index() ? std::string() : "owed=" + to_string(owed);
}

}  // namespace conclave::raft
