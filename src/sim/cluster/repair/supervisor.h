// Enables automatic repair in a cell, as an operator would, and checks every change of voters that a master then
// proposes. It judges by the engines' events and by the hosts, not by what the master believes. The checker is
// `repair`:
//
//   - One change at a time: at most one replica gains a vote and at most one loses it, and the log has named them.
//   - Never fewer tolerated failures: the number of working voters beyond a quorum does not fall, nor does the number
//     of voters that have their disks, and whoever gains a vote works.
//   - No flapping: a voter with its disk loses its vote only if it has lagged for the set time, or has not answered the
//     master for that long in total since it last recovered.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "consensus/api/membership.h"
#include "sim/cluster/checks/earlier_commit.h"

namespace conclave::sim {

class Cell;

class RepairSupervisor {
 public:
  // REQUIRES: no replica has started yet.
  explicit RepairSupervisor(Cell& cell);
  ~RepairSupervisor();

  // Call it many times a second.
  void observe();
  // The cell has as many voters as at first, all with their disks, and no repair is in progress.
  bool is_cell_whole();

 private:
  class Life;

  void enable();
  bool works(ReplicaId id) const;
  int64_t failures_tolerated(const std::vector<ReplicaId>& voters, const std::vector<ReplicaId>& without_disk) const;
  std::string objection(ReplicaId master, const consensus::Membership& joint, const Life& life, Instant now);

  Cell& cell_;
  std::vector<std::unique_ptr<Life>> lives_;
  EarlierCommit committed_;
  std::map<ReplicaId, Instant> worked_at_;  // it ran, and had nearly all of the log
  std::map<ReplicaId, Instant> disk_failed_at_;
  std::map<std::pair<ReplicaId, ReplicaId>, Instant> delivered_at_;  // the last message, by sender and receiver
  bool is_enabled_ = false;
  Instant next_attempt_{0};
};

}  // namespace conclave::sim
