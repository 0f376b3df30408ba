// What Raft and Zab check alike of messages about a log: rounds, positions, and entries that follow one. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "consensus/api/entry.h"

namespace conclave::consensus {

// Rounds become the epochs of zxids, of 32 bits.
constexpr bool is_round(uint64_t round) {
  return round <= UINT32_MAX;
}
constexpr bool is_ballot(const Ballot& ballot) {
  return ballot.round != 0 && is_round(ballot.round) && ballot.replica != ReplicaId();
}
// An entry, or the position before the first one.
constexpr bool is_position(Index index, const Ballot& ballot) {
  return index == Index() ? !ballot : is_ballot(ballot);
}

// What is wrong with `entries` that follow the one at `prev`, or "". `may_have(index, ballot)`: of one of them.
const char* fault_of(const std::vector<Entry>& entries, Index prev, const Ballot& prev_ballot, auto may_have) {
  uint64_t round = prev_ballot.round;
  for (const Entry& entry : entries) {
    if (entry.index != prev.next()) return "the log entries in the message do not have consecutive indexes";
    if (!is_ballot(entry.ballot) || entry.ballot.round < round || !may_have(entry.index, entry.ballot)) {
      return "a log entry has an invalid ballot (term)";
    }
    prev = entry.index;
    round = entry.ballot.round;
  }
  return "";
}

// The same of the answer that there is no such entry at `prev`, and of its hint.
constexpr const char* fault_of_hint(Index prev, Index hint, uint64_t hint_round) {
  if (prev == Index()) return "the follower reported a log conflict at index 0, before the first log entry";
  if (hint > prev) return "the follower asked to resume replication from an index after the log entry that it rejected";
  return is_round(hint_round) ? "" : "the follower reported a log conflict with an invalid term or epoch";
}

}  // namespace conclave::consensus
