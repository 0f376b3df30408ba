// Watches a replica's disks: it measures their free space, holds the journal and the snapshots to the budget, and
// notices syncs that do not complete. While the journal is idle it syncs a small file, so that a hung or failed disk is
// found before an election needs it. Loop thread only; all disk calls run on the workers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/alive.h"
#include "env/world.h"
#include "replica/log/snapshot_keeper.h"
#include "replica/options.h"
#include "replica/vitals/disk_budget.h"
#include "replica/vitals/room_meter.h"
#include "replica/vitals/stall.h"

namespace conclave::replica {

class DiskWatch {
 public:
  DiskWatch(const env::World& world, const Options& options, const state::Service& service, storage::Journal& journal,
            SnapshotKeeper& keeper)
      : world_(world), options_(options), service_(service), journal_(journal), keeper_(keeper) {}

  // `is_urgent`: a peer needs to know whether this disk is faster than its own.
  // `is_dispensable`: the other voters are a healthy quorum.
  void sample(Duration elapsed, bool is_urgent, bool is_dispensable);

  const Stall& journal_disk() const { return journal_disk_; }
  // It stays at zero unless the journal has a directory of its own.
  const Stall& data_disk() const { return data_disk_; }
  uint64_t syncs() const { return syncs_; }
  bool journal_lacks_space() const { return journal_lacks_space_ || is_journal_held_; }
  // Returns 0 if the disk is full.
  uint64_t state_bytes_max() const { return journal_lacks_space_ ? 0 : budget_.state_bytes_max; }
  bool is_full() const { return state_bytes_max() == 0 || (journal_error_ && !journal_fails()); }
  // The journal cannot be written, although there is space.
  bool journal_fails() const { return journal_error_ && journal_error_->kind != ErrorKind::no_space; }
  // Returns the error of a file operation that has not succeeded since, or an empty text. A full disk is not an error.
  std::string error() const;
  // Returns that of the fuller disk, or nothing before the first measurement.
  std::optional<uint64_t> free_bytes() const { return free_bytes_; }

 private:
  DiskUse use() const;
  void measure(const DiskUse& now);
  void probe();

  const env::World& world_;
  const Options& options_;
  const Duration interval_ = options_.disk_check_interval;
  const state::Service& service_;
  storage::Journal& journal_;
  SnapshotKeeper& keeper_;

  DiskBudget budget_;
  RoomMeter journal_room_{options_.disk_bytes};
  RoomMeter data_room_{options_.disk_bytes};  // It is unused unless the journal has a directory of its own.
  uint64_t journal_space_errors_ = 0, snapshot_space_errors_ = 0;
  std::optional<Error> journal_error_, probe_error_, data_error_;
  std::optional<uint64_t> free_bytes_;
  bool journal_lacks_space_ = false;
  bool is_journal_held_ = false;
  bool is_measuring_ = false;
  uint64_t measurements_ = 0;
  Instant next_measurement_{0};

  Stall journal_disk_, data_disk_;
  bool is_probing_ = false;
  uint64_t probes_ = 0;  // that succeeded
  uint64_t journal_syncs_ = 0;
  uint64_t syncs_ = 0;  // of the journal and of probes
  Duration idle_for_{0};
  Alive alive_;
};

}  // namespace conclave::replica
