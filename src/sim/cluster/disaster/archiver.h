// Keeps an archive of the cell on a machine of its own with the code behind `conclave backup archive`, if the plan says
// so. It mostly stays with one replica, whatever happens to that replica's disk, and sometimes moves to another one. In
// the middle of an update it is killed, loses power, or gets a disk error.
//
//   R4  An update succeeds if the archiver had no fault and the source's disk is intact and has a state.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "admin/backup/core/archive.h"
#include "sim/cluster/disaster/archive_checks.h"
#include "sim/cluster/faults/atlas.h"
#include "sim/cluster/run_figures.h"

namespace conclave::sim {

class Archiver {
 public:
  // Acts by events of the world, which do not outlive it.
  Archiver(Cell& cell, const Atlas& atlas);

  // Stops archiving, cuts the power, and checks everything that the archive holds.
  void finish();
  // After finish(): the state at a random transaction of the archive, if it has any.
  std::optional<backup::HeldState> restore_any() { return checks_.restore_any(host().env().files); }
  void count(RunFigures* figures) const;

 private:
  Host& host() { return cell_.world().host(World::kFirstClient - 2); }
  void schedule();
  void update();
  // Returns false if it leaves this update alone.
  bool plan_fault();
  void restart(Crash how);

  Cell& cell_;
  const Atlas& atlas_;
  Random random_;
  ArchiveChecks checks_;
  bool active_ = false;
  ReplicaId source_;
  std::unique_ptr<backup::Archive> archive_;  // null: the process starts at the next update
  uint64_t gaps_ = 0;
  uint64_t faults_ = 0;
};

}  // namespace conclave::sim
