// Replicas check their own states (replica/digests), and this checks them: no state is disputed while all are right,
// a flipped bit is found by the second scrub, and a replica that heals serves nobody. That none heals without a reason
// is checked by StateChecks.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "base/ids.h"
#include "base/time.h"

namespace conclave::sim {

class Cell;

class DigestChecks {
 public:
  explicit DigestChecks(Cell& cell) : cell_(cell) {}

  // The faults of checks/wrong_states.h. False: left out, since the cell does not promise to get over it. REQUIRES: the
  // replica is up.
  bool strike_memory(ReplicaId id, uint64_t bit);
  bool strike_applying(ReplicaId id, uint64_t bit);

  // Call it often.
  void observe();
  // A bit has flipped in the last life of the replica, which stops if no other one helps.
  bool may_stop(ReplicaId id) const { return seen_.contains(id) && seen_.at(id).flipped; }
  // Its state is wrong, and the cell promises to replace it. REQUIRES: it is up.
  bool has_to_heal(ReplicaId id) const;

 private:
  struct Seen {
    uint64_t life = 0;
    bool flipped = false;
    uint64_t scrubs_before = 0;  // the last flip
  };

  Seen& observe(ReplicaId id);
  // A snapshot can take a misapplied state to a second replica before a majority has compared: it may be wrong then.
  bool has_spread() const { return misapplied_.size() > 1; }

  Cell& cell_;
  std::map<ReplicaId, Seen> seen_;
  std::set<ReplicaId> misapplied_;  // at some time
  Instant next_{0};
};

}  // namespace conclave::sim
