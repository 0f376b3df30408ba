// The journal: the one durable log of all engines. Append-only, checksummed records in preallocated, recycled segment
// files; group commit; the last record of an index wins, so that a Paxos slot can be accepted again under a higher
// ballot. docs/internals/formats/journal.md describes every byte.
//
// Used from the loop thread; blocking work runs on the given worker. A failed write or sync is never repeated (B36).
// The journal reports `on_failure` once and ignores everything afterwards. If only space or file descriptors are
// lacking, it may instead wait, and then write the batch to a new segment, as a restart would.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/engine_number.h"
#include "base/recent_times.h"
#include "base/result.h"
#include "base/task.h"
#include "consensus/api/engine.h"
#include "env/clock.h"
#include "env/executor.h"
#include "env/faults.h"
#include "env/files.h"
#include "storage/journal/replay.h"

namespace conclave::storage {

struct JournalOptions {
  CellId cell;
  ReplicaId replica;
  EngineNumber engine = kFirstEngine;
  EngineTitle engine_title = plain_title;  // in messages
  uint64_t segment_bytes = 64 << 20;
  // Recycled files kept ready, or as many as are in use if that is more: what one snapshot makes needless the log until
  // the next one fills again, and to remove a file and allocate another takes a disk tens of milliseconds.
  size_t spare_segments_max = 2;
  Duration slow_sync = Duration::millis(1000);      // a sync slower than this is logged
  std::function<void(Duration)> on_sync = nullptr;  // is called with the duration of each sync
  // If space or file descriptors run out, appends wait for adapt() instead of failing. The journal then also leaves the
  // space that it needs to be opened again.
  bool waits_for_space = false;
};

// The journal's use of the disk. It is cheap to ask for.
struct JournalUsage {
  uint64_t bytes_on_disk = 0;  // including the spare segments
  uint64_t spare_bytes = 0;
  uint64_t bytes_appended = 0;
  uint64_t syncs = 0;
  bool is_writing = false;
  std::optional<Error> obstacle = {};  // The next batch waits because of this error.
  bool is_held = false;                // The next batch waits because of JournalBudget::bytes_max.
  uint64_t space_errors = 0;           // since the start

  bool lacks_space() const { return obstacle && obstacle->kind == ErrorKind::no_space; }
};

struct JournalBudget {
  uint64_t segment_bytes_max = UINT64_MAX;
  uint64_t bytes_max = UINT64_MAX;  // of the segments in use. A batch that would exceed it waits for release().
  bool admits_held_batch = false;   // Nothing more can be released, so that one batch may exceed the limit.
  bool is_tight = false;            // Surplus spare segments are removed.
  uint64_t quota = INT64_MAX;       // The disk counts as full when all segments together take this much.
};

struct JournalFigures {
  uint64_t segments = 0;
  uint64_t bytes_on_disk = 0;
  uint64_t records = 0;
  uint64_t bytes_appended = 0;
  TimeSummary syncs;
};

// What the journal holds now; cheap to ask for.
struct JournalHoldings {
  uint64_t segments = 0;
  Index oldest_last;           // highest index that the oldest segment may hold
  uint64_t bytes_waiting = 0;  // appended, and neither written nor being written
};

struct LiveSegment {
  uint64_t number = 0;
  uint64_t size = 0;
  Index last;  // highest index that it may hold
  uint64_t first_sequence = 0;
  // The end and the sequence number of the last batch that this process has made durable in it, or 0.
  uint64_t written_to = 0;
  uint64_t last_sequence = 0;
};

// The part of the journal that is durable, for a JournalCursor.
struct JournalExtent {
  std::vector<LiveSegment> segments;  // The oldest comes first, and the size of the newest is what is used of it.
  uint64_t end_sequence = 0;          // All batches before this one are durable.
};

class Journal {
 public:
  // What recovery found. `recovered.snapshot_*` are left for the caller to fill from the snapshot store.
  struct Opened {
    std::unique_ptr<Journal> journal;
    consensus::Recovered recovered;
  };

  // Opens or creates the journal in `directory` ("journal" under the data directory) and reads all of it. Entries at or
  // below `snapshot_index`, and those that `replay` took, are not given back. A torn tail (a last write cut short by a
  // crash) is dropped and overwritten; damage before the last durable record is told apart: the positions it may have
  // held go to Recovered::damaged. Errors: corrupt (the hard state, or which positions were damaged, cannot be known;
  // the message names file and offset), io, unsupported (version), invalid_argument (belongs to another cell or
  // replica, or was written by another engine; then nothing was changed on the disk).
  static Result<Opened> open(env::Files& files, env::Worker& worker, const env::Clock& clock, env::Faults& faults,
                             std::string directory, JournalOptions options, Index snapshot_index, Replay replay = {});

  virtual ~Journal() = default;

  // Queues `persist` (hard state, truncation, entries, in that order) and calls `done` on the loop when it and all
  // earlier ones are durable. Everything queued while a sync is under way shares the next one.
  virtual void append(const consensus::Persist& persist, Task done) = 0;

  // Runs `write` on the worker, after all earlier appends and before all later ones. It replaces a small file as a
  // whole, so it is repeated after a temporary error. Any other error is a failure of the journal.
  virtual void write_in_order(std::function<Result<>()> write, Task done) = 0;

  // Continues in a new segment, because the file of the current one is lost.
  virtual void begin_new_segment() = 0;

  // Everything at or below `index` is in a durable snapshot: whole segments below are recycled. The hard state
  // survives.
  virtual void release(Index index) = 0;

  // Sets the budget, and retries a batch that waits for space. Call it regularly.
  virtual void adapt(const JournalBudget& budget) = 0;

  virtual void on_failure(std::move_only_function<void(Error)> handler) = 0;
  virtual JournalFigures figures() const = 0;
  virtual JournalHoldings holdings() const = 0;
  virtual JournalUsage usage() const = 0;
  virtual JournalExtent extent() const = 0;
};

}  // namespace conclave::storage
