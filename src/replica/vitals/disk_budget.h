// Divides a replica's room on its disk, which is the free space plus the size of its own files. Pure.
//
// The journal can only be shortened after a new snapshot, so there must always be space for one. Two snapshots are kept
// while a third is written, and each may take a fifth of the room. The journal spans up to three intervals between
// snapshots, of a sixteenth each. The rest is for partly used segments and for writes that are already in flight.
// If writes arrive faster than snapshots are written, the journal waits before it takes the next snapshot's space.
#pragma once

#include <cstdint>

#include "replica/log/snapshot_keeper.h"
#include "storage/journal/journal.h"

namespace conclave::replica {

struct DiskUse {
  uint64_t data_room = 0;
  uint64_t journal_room = 0;
  bool is_shared = true;  // Both are the room of one directory.
  SnapshotUsage snapshots = {};
  storage::JournalUsage journal = {};
  uint64_t state_bytes = 0;  // in memory

  uint64_t in_data_directory() const { return snapshots.bytes + (is_shared ? journal.bytes_on_disk : 0); }
  uint64_t in_journal_directory() const { return is_shared ? in_data_directory() : journal.bytes_on_disk; }
};

struct DiskBudget {
  uint64_t state_bytes_max = UINT64_MAX;  // in memory; 0 if the disk is full
  storage::JournalBudget journal = {};
  SnapshotBudget snapshots = {};
};

DiskBudget budget_for(const DiskUse& use);

}  // namespace conclave::replica
