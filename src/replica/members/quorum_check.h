// Decides whether the voters that would remain after a membership change are a working quorum. Pure.
//
// A voter works if it is connected, may vote and has not failed. The change may proceed when a majority of such voters
// has, within one timeout, both answered the master and synced all that was committed when that round began. A new
// voter counts as working, because the engine admits it only when it has caught up. One of the voters must
// also be able to lead that majority, which matters if the master is not among them.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"

namespace conclave::replica {

struct RemainingVoter {
  ReplicaId id;
  bool is_certain = false;  // It is the master itself, or a new voter.
  bool is_connected = false;
  bool can_vote = true;
  Duration since_heard{-1};  // negative: never
  Index match = {};
  bool could_lead = true;
  std::optional<std::vector<ReplicaId>> hears = {};  // If this is unknown, it is assumed to hear all.
};

class QuorumCheck {
 public:
  struct Verdict {
    bool may_proceed = false;
    bool is_refused = false;  // Otherwise the caller asks again.
    std::string obstacles;    // such as "voter 2 is down"
  };

  // A change is refused when voters have been down for `timeout`, or behind for ten times as long.
  explicit QuorumCheck(Duration timeout) : timeout_(timeout) {}

  Verdict judge(std::span<const RemainingVoter> voters, Index committed, Instant now);
  // The next call of judge() is for another change.
  void reset() { round_.reset(); }

 private:
  struct Round {
    Instant began;
    Index goal;
  };

  const Duration timeout_;
  std::optional<Round> round_;
  Instant up_at_;     // when a majority last worked
  Instant ready_at_;  // when the change last could proceed
};

}  // namespace conclave::replica
