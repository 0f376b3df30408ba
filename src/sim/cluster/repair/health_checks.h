// Checks a cell against the true state of its disks and links, once no fault has begun or ended for 15 s. One thread.
//
//   progress   While a majority of the voters is healthy and connected, all clients' writes are answered, no replica
//              with a failed disk serves data that is more than 3 s old, and a spare replaces it.
//   diagnosis  The module `health` names every injected fault with its replica, and names nothing else.
#pragma once

#include <optional>

#include "health/cause.h"
#include "sim/cluster/cell.h"
#include "sim/cluster/checks/earlier_commit.h"
#include "sim/cluster/faults/nemesis.h"

namespace conclave::sim {

// Returns what is really wrong with the replica's disk.
std::optional<health::Cause> disk_fault_of(Cell& cell, ReplicaId id);

class HealthChecks {
 public:
  HealthChecks(Cell& cell, const Nemesis& nemesis) : cell_(cell), nemesis_(nemesis) {}

  void observe();

 private:
  bool are_connected(ReplicaId one, ReplicaId other) const;
  bool is_isolated(ReplicaId id) const;
  bool has_healthy_majority() const;
  void check_progress();
  void check_diagnosis();

  Cell& cell_;
  const Nemesis& nemesis_;
  std::optional<uint64_t> changes_;
  Instant next_check_{0};
  EarlierCommit committed_{Duration::seconds(3)};
};

}  // namespace conclave::sim
