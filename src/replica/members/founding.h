// How a replica that starts empty learns whether it is a founder of its cell (ADR 16). A founder may vote at once; one
// that lost its disk, or that joins later, must not. An empty disk does not distinguish them, so the other replicas
// have to. Loop thread only; no I/O of its own.
//
// Each replica that does not know the cell yet sends the others the name of its disk and the names that it has heard.
// When all voters of the configuration, this replica among them, agree to found the cell with the same disks, the cell
// is founded. A replica that hears of a founding that lists its own disk joins it; if the founding does not list its
// disk, it is a newcomer, to be added to the members like any other.
//
// Invariants:
//   N1  Two foundings that are known to surviving disks are equal. A replica that knows one announces no other, and a
//       founding needs the agreement of every voter. A voter's agreement moves from an older disk of another replica to
//       its newer one and never back, because it counts only as an answer on the present connection (a late frame from
//       a former process does not).
//   N2  A replica whose log has entries founds no cell: it belongs to one, even if it does not know the members yet.
//       So a possible founder accepts no entries, and its agreement stays valid. It may begin to accept entries only
//       while it is connected to a member of a cell that was founded without it, and would not found one itself.
//   N3  A restored cell is never founded here, because the restore has chosen its founders and written their disks.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/codec/front_ends.h"
#include "consensus/api/membership.h"
#include "env/entropy.h"
#include "wire/admin/conditions.h"
#include "wire/peer/introduction.h"

namespace conclave::replica {

using wire::admin::Wait;
using wire::admin::Waiting;

inline constexpr const char* kLostDisk =
    "this replica has lost its disk and has no vote: remove it from the members, and add it again (conclave member "
    "replace)";

inline constexpr const char* kRestoredWithoutData =
    "cell.incarnation is set, but the data directory has no restored or imported data, so this replica can only join a "
    "running cell. Check that replica.data_directory (dataDir) is the directory that the restore or import made for "
    "this replica, and not its parent, and that replica.journal_directory (dataLogDir) is not set. To bootstrap an "
    "empty cell, remove cell.incarnation and use an empty directory";

class Founding {
 public:
  // `configured`: who is to found the cell, sorted by id; without self, this replica is to be added to one. `founders`:
  // those of the cell, if it is known that this replica is one. `log_is_empty`: this replica never learned anything of
  // a cell. A cell whose only voter this is is founded at once.
  Founding(ReplicaId self, consensus::DiskId disk, std::vector<consensus::Member> configured,
           std::vector<consensus::Member> founders, bool log_is_empty, FrontEnds front_ends, env::Entropy& entropy,
           bool restored = false, bool awaits_observers = false);

  consensus::DiskId disk() const { return disk_; }
  bool founded() const { return !founders_.empty(); }
  // Sorted by id, voters with their disks. Empty: not known.
  const std::vector<consensus::Member>& founders() const { return founders_; }
  const std::vector<consensus::Member>& configured() const { return configured_; }
  // This replica may yet be a founder, and is to take nothing of a log.
  bool may_found() const;
  // It takes the first entry or snapshot, and will never found a cell.
  void log_begins() { log_is_empty_ = false; }
  // As the peer said over the present connection; 0, none: it has not.
  consensus::DiskId disk_of(ReplicaId peer) const;
  FrontEnds front_ends_of(ReplicaId peer) const;
  // The peer said that it is a witness and `member` is none, or the reverse.
  bool has_other_role(const consensus::Member& member) const;

  void on_up(ReplicaId peer) { peers_[peer] = {}; }
  void on_down(ReplicaId peer) { peers_.erase(peer); }

  // What to tell the peer. `cell_known`: the state holds a membership.
  wire::peer::Introduction introduction_to(ReplicaId peer, bool cell_known);
  enum class Heard {
    nothing,  // there is nothing to do
    answer,   // introduce yourself to the sender
    news,     // to all
    founded,  // to all, when founders() are on the disk
  };
  Heard on_introduction(ReplicaId from, const wire::peer::Introduction& introduction, bool cell_known);

  // Returns why this replica knows no cell yet.
  Waiting waits_for() const;

 private:
  struct Peer {
    uint64_t call = 0;   // ours, for this connection
    uint64_t heard = 0;  // its own
    consensus::DiskId disk;
    std::vector<consensus::Member> would_found;
    bool founded_without_us = false;  // it is of a cell, whose founders do not list our disk
    FrontEnds front_ends;
    bool witness = false;
  };
  bool belongs_to_a_cell() const;
  // Those that we would found the cell with, as far as we have heard of them; empty: we would not.
  std::vector<consensus::Member> would_found() const;
  bool all_agree() const;

  const ReplicaId self_;
  const consensus::DiskId disk_;
  const std::vector<consensus::Member> configured_;
  std::vector<consensus::Member> founders_;
  bool log_is_empty_;
  const bool restored_;
  bool awaits_observers_;
  const FrontEnds front_ends_;
  env::Entropy* entropy_;
  std::map<ReplicaId, Peer> peers_;  // connected
  ReplicaId founded_without_us_;     // who told last of a founding that does not list our disk
  bool lists_another_disk_ = false;  // that founding does list our number
};

}  // namespace conclave::replica
