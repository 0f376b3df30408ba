// Adds batches and snapshots to the files of an archive (docs/internals/formats/archive.md). Each addition is durable
// on return, and complete or invisible after a crash. Nothing that the archive holds is changed. Blocking.
#pragma once

#include <cstdint>
#include <string>

#include "admin/backup/core/committed_log.h"
#include "base/result.h"
#include "consensus/api/hard_state.h"
#include "env/files.h"
#include "storage/segments/batch.h"
#include "storage/snapshots/snapshot_store.h"

namespace conclave::backup {

// An archive numbers its segments from here. Lower numbers are copies of a replica's segments, which earlier releases
// made.
inline constexpr uint64_t kFirstArchiveSegment = uint64_t{1} << 62;

std::string segment_path(uint64_t number);

// Makes durable what an archiver that failed may have left in the page cache, and cuts off a torn batch. Call it after
// reading `end` from the archive's journal, before anything is appended.
Result<> settle_archive(env::Files& archive, const LogEnd& end);

// Appends `batch` to the journal that ends at `end`, and advances `end`. A default LogEnd begins a journal. `source`
// names the cell, replica and engine. After an error `end` has to be read again.
Result<> append_batch(env::Files& archive, const storage::SegmentHeader& source, const consensus::HardState& state,
                      uint64_t segment_bytes, storage::Batch& batch, LogEnd* end);

// Copies a snapshot of the replica, and verifies the copy. Error: corrupt, if the original is damaged or gone.
Result<> copy_snapshot(env::Files& source, const storage::SnapshotFile& file, CellId cell, env::Files& archive);

// The copy is synced. An error of the original is reported as `corrupt`.
Result<> copy_file(env::Files& source, const std::string& path, env::Files& target, const std::string& to);

}  // namespace conclave::backup
