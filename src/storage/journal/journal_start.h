// Prepares a recovered journal for writing. Blocking; it runs before the loop starts.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>

#include "storage/journal/journal.h"
#include "storage/journal/journal_disk.h"
#include "storage/journal/journal_recovery.h"
#include "storage/segments/recent_batches.h"

namespace conclave::storage {

// Where writing goes on, as open() leaves it.
struct Position {
  std::deque<LiveSegment> segments;
  uint64_t offset = 0;
  uint64_t next_sequence = 1;
  consensus::HardState hard_state;
  RecentBatches recent;

  // Highest index that any of the segments may hold.
  Index last() const {
    Index last;
    for (const LiveSegment& segment : segments) last = std::max(last, segment.last);
    return last;
  }
};

// Returns the smallest valid size of a segment that has at least `wanted` bytes and holds the batch.
uint64_t segment_size(uint64_t wanted, uint64_t batch_bytes = 0);

// Fails unless the journal belongs to this replica and its engine.
Result<> check_owner(const RecoveredJournal& recovered, const std::string& directory, const JournalOptions& options);

Result<Position> begin_segment(env::Files& files, JournalDisk& disk, const RecoveredJournal& recovered,
                               const JournalOptions& options);

}  // namespace conclave::storage
