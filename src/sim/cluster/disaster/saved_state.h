// What is saved of a cell: read from the disk of one of its replicas by what the commands `conclave backup` and
// `conclave recover` use, and held against what the checkers of the cell know.
//
//   D1  It is the state after one transaction of the history, exactly.
//   D2  A backup ends with the last transaction that was asked for. Of what the replica had applied when it was begun
//       nothing else is missing; of the master that is all that anybody had been told.
//   D3  Of a last replica it is everything that its disk had accepted, up to the first index that it never had, and
//       something is said to be missing behind it only if it is.
#pragma once

#include <memory>
#include <optional>

#include "admin/backup/core/held_state.h"
#include "sim/cluster/cell.h"
#include "sim/cluster/disaster/workbench.h"
#include "sim/cluster/faults/atlas.h"

namespace conclave::sim {

struct SavedState {
  std::unique_ptr<state::Service> service;
  storage::SnapshotMeta at;
  consensus::Ballot promised;        // the highest one that is known
  std::unique_ptr<LogRecorder> log;  // up to there
};

class Saving {
 public:
  Saving(Cell& cell, const Atlas& atlas) : cell_(cell), atlas_(atlas), workbench_(cell.world()) {}

  // `applied`: by the replica when the backup was begun. Nothing: there is no state, or damage or a short log is in the
  // way, as the command says.
  std::optional<SavedState> save(ReplicaId id, const backup::Extent& extent, Zxid applied);
  // Writes the state to a backup file and reads it back, as `backup save` and `backup restore` do.
  std::optional<SavedState> through_file(const backup::HeldState& held);
  // `undecided`: also what the replica did not know to be decided.
  std::optional<SavedState> last_replica(ReplicaId id, bool undecided);

 private:
  std::optional<backup::HeldState> read(ReplicaId id, const backup::Extent& extent, Zxid applied);
  void check_history(ReplicaId id, const backup::HeldState& held);
  void check_extent(ReplicaId id, const backup::HeldState& held, const backup::Extent& extent, Zxid applied);
  void check_accepted(ReplicaId id, const backup::HeldState& held, Index decided);
  void add_undecided(const backup::HeldState& held, Index decided, LogRecorder* log);
  void complain(ReplicaId id, const std::string& what);

  Cell& cell_;
  const Atlas& atlas_;
  Workbench workbench_;
};

}  // namespace conclave::sim
