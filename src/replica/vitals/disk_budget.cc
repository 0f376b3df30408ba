#include "replica/vitals/disk_budget.h"

#include <algorithm>

namespace conclave::replica {
namespace {

// Converts between sizes in memory and in a snapshot. `known` is a size in the unit of `bytes`, and `equivalent` is the
// same in the other unit. Data beyond that is assumed to be incompressible.
uint64_t converted(uint64_t bytes, uint64_t known, uint64_t equivalent) {
  if (bytes >= known) return equivalent + (bytes - known);
  return static_cast<uint64_t>(static_cast<double>(bytes) / static_cast<double>(known) *
                               static_cast<double>(equivalent));
}

}  // namespace

DiskBudget budget_for(const DiskUse& use) {
  const SnapshotUsage& snapshots = use.snapshots;
  const uint64_t newest = std::min(snapshots.newest_bytes, snapshots.newest_state_bytes);
  const uint64_t next = converted(use.state_bytes, snapshots.newest_state_bytes, newest);
  const uint64_t log = use.journal.bytes_on_disk - use.journal.spare_bytes;
  const uint64_t needed = snapshots.essential_bytes + next + (use.is_shared ? log : 0);
  const bool is_full = needed > use.data_room / 16 * 15 || log > use.journal_room / 16 * 15;
  const uint64_t usable = use.journal_room / 8 * 7;
  const uint64_t for_snapshots = use.is_shared ? snapshots.essential_bytes + std::max(next, use.data_room / 5) : 0;
  const uint64_t for_journal = std::max(usable - std::min(usable, for_snapshots), use.journal_room / 8);
  const bool is_tight = use.journal.is_held || use.in_data_directory() + 2 * next > use.data_room / 8 * 7 ||
                        use.in_journal_directory() > usable;
  return {.state_bytes_max = is_full ? 0 : converted(use.data_room / 5, newest, snapshots.newest_state_bytes),
          .journal = {.segment_bytes_max = use.journal_room / 32, .bytes_max = for_journal, .is_tight = is_tight},
          .snapshots = {.log_bytes_max = use.journal_room / 16,
                        .is_tight = is_tight,
                        .is_full = is_full || use.journal.lacks_space(),
                        .has_room = use.in_data_directory() + next < use.data_room}};
}

}  // namespace conclave::replica
