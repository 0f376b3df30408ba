// Bounds what it costs a replica to catch up after it was down, if Plan::catch_up_checks is set. It needs the smaller
// of what it has missed and the whole state, and then what is written meanwhile.
//
//   1  It is sent at most half as much again.
//   2  It takes no longer than that needs at 60 % of its link, plus three seconds.
//
// The network is the only source of these numbers: what was written is what the other replicas were sent.
#pragma once

#include <map>
#include <optional>

#include "sim/cluster/cell.h"
#include "sim/cluster/checks/earlier_commit.h"

namespace conclave::sim {

class CatchUpChecks {
 public:
  explicit CatchUpChecks(Cell& cell) : cell_(cell) {}

  // Call it every few milliseconds of virtual time, while the master does not change.
  void observe();

 private:
  struct Return {
    Instant at;
    uint64_t needed = 0;
    uint64_t written = 0;  // by then
    uint64_t sent = 0;     // to the replica, by then
  };
  struct Absence {
    uint64_t written = 0;  // when it began
    std::optional<Return> back;
  };

  // Returns true when the replica has caught up.
  bool check(ReplicaId master, ReplicaId id, const Return& back);
  uint64_t written(ReplicaId master, ReplicaId absent) const;

  Cell& cell_;
  std::map<ReplicaId, Absence> absences_;
  EarlierCommit committed_{Duration::seconds(1)};
};

}  // namespace conclave::sim
