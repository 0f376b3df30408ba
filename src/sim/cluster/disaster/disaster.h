// What lies between two incarnations of a cell: a backup is taken in time, or it is not; then all disks are lost, or
// all but one; and what was saved makes the next one. One thread.
#pragma once

#include <memory>
#include <optional>

#include "sim/cluster/disaster/archiver.h"
#include "sim/cluster/disaster/backup_taker.h"
#include "sim/cluster/disaster/former_clients.h"
#include "sim/cluster/faults/nemesis.h"

namespace conclave::sim {

class Disaster {
 public:
  // Before anything runs. `plan` has the disaster, and both incarnations.
  Disaster(const Plan& plan, Cell& cell, Nemesis& nemesis, Archiver& archiver);

  // The part of the plan that comes before the disaster, and the one behind it.
  static Plan before(const Plan& plan);
  Plan after() const;

  // Ends the cell. Nothing: nobody had a state that could be saved, or something is wrong.
  std::optional<Heritage> strike();
  // Of the former incarnation, when the next one has shown that it serves.
  void check_former_clients() { clients_->check(); }

 private:
  std::optional<SavedState> last_replica();

  const Plan& plan_;
  Cell& cell_;
  Nemesis& nemesis_;
  Archiver& archiver_;
  Saving saving_;
  BackupTaker taker_;
  std::optional<SavedState> saved_;
  std::unique_ptr<FormerClients> clients_;
};

}  // namespace conclave::sim
