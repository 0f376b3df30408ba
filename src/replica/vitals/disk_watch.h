// Watches a replica's disks: it measures their free space, holds the journal and the snapshots to the budget, and
// notices syncs that do not complete. While the journal is idle it syncs a small file, so that a hung disk is found
// before an election needs it. Loop thread only; all disk calls run on the workers.
#pragma once

#include <cstdint>
#include <optional>

#include "base/alive.h"
#include "env/world.h"
#include "replica/log/snapshot_keeper.h"
#include "replica/options.h"
#include "replica/vitals/disk_budget.h"
#include "replica/vitals/stall.h"

namespace conclave::replica {

class DiskWatch {
 public:
  DiskWatch(const env::World& world, const Options& options, const state::Service& service, storage::Journal& journal,
            SnapshotKeeper& keeper)
      : world_(world), interval_(options.disk_check_interval), service_(service), journal_(journal), keeper_(keeper) {}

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
  // Returns that of the fuller disk, or nothing before the first measurement.
  std::optional<uint64_t> free_bytes() const { return free_bytes_; }

 private:
  struct Rooms {
    uint64_t data = 0;
    uint64_t journal = 0;
  };

  DiskUse use() const;
  void measure();
  void probe();

  const env::World& world_;
  const Duration interval_;
  const state::Service& service_;
  storage::Journal& journal_;
  SnapshotKeeper& keeper_;

  DiskBudget budget_;
  // The larger of the last two measurements counts, because the space of a deleted file is freed gradually.
  Rooms rooms_, rooms_before_;
  std::optional<uint64_t> free_bytes_;
  bool journal_lacks_space_ = false;
  bool is_journal_held_ = false;
  bool is_measuring_ = false;
  uint64_t measurements_ = 0;
  Instant next_measurement_{0};

  Stall journal_disk_, data_disk_;
  bool is_probing_ = false;
  uint64_t probes_ = 0;  // that succeeded
  uint64_t syncs_ = 0;   // of the journal and of probes
  Duration idle_for_{0};
  Alive alive_;
};

}  // namespace conclave::replica
