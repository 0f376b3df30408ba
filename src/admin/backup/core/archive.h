// A copy of a cell's log from which nothing is deleted. It has the layout of a data directory, so held_state.h and
// history.h read it, but its journal is its own: entries are appended by log index, from any replica of the cell.
// docs/internals/formats/archive.md has the details. Blocking.
//
// Invariants:
//   - A committed entry or a snapshot in the archive is never changed or removed, also not by a crash.
//   - After a successful update the archive can restore everything up to the replica's committed index, except for
//     entries that the replica no longer has. After such a gap the archive continues from a snapshot.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "admin/backup/core/lineage.h"
#include "base/result.h"
#include "env/files.h"
#include "storage/segments/batch.h"

namespace conclave::backup {

struct ArchiveUpdate {
  struct Gap {
    Index first;
    Index last;
  };
  uint64_t bytes = 0;  // written to the archive
  std::vector<Gap> gaps;
  bool stopped_at_gap = false;  // with Gaps::avoid: the replica lacks the next entry
  bool source_removed = false;  // the replica's log says that it is no longer a member of the cell
};

class Archive {
 public:
  static constexpr uint64_t kSegmentBytes = 64 << 20;

  enum class Gaps : uint8_t { allow, avoid };

  // No other process may write to `files` while this object lives.
  explicit Archive(env::Files& files, uint64_t segment_bytes = kSegmentBytes)
      : files_(files), segment_bytes_(segment_bytes) {}

  // Appends what the replica has and the archive lacks. The replica may be running. It may then delete a file that is
  // being read, and the caller has to try again. Trying again does not help after invalid_argument (the replica does
  // not continue this archive, or the directory is no usable archive) or unsupported; the archive is unchanged then.
  Result<ArchiveUpdate> update(const Directory& source, Gaps gaps = Gaps::allow);

 private:
  Result<> load();
  Result<> extend(const Directory& source, Gaps gaps);
  // Returns the index of the first entry after a gap, or zero if the source has nothing more.
  Result<Index> copy_log(const Directory& source);
  // Copies the first of these snapshots that is intact and beyond the end. Returns false if there is none.
  Result<bool> continue_from(const Directory& source, const std::vector<storage::SnapshotFile>& snapshots);
  void add(const consensus::Entry& entry);
  Result<> flush();

  env::Files& files_;
  const uint64_t segment_bytes_;
  std::optional<Survey> archived_;  // nullopt: it has to be read from the files
  Index end_;                       // the last committed index, in the files or in batch_

  // These belong to the update in progress.
  storage::SegmentHeader source_header_;
  consensus::Ballot promised_;
  storage::Batch batch_;
  ArchiveUpdate update_;
};

}  // namespace conclave::backup
