// Reads committed entries from the journal of a running replica, in the order of their indexes, for a peer that lacks
// them. Blocking; any one thread. It never writes, and checksums reveal a segment that is recycled while it is read.
//
// It follows the rule of a restart: after each batch, all entries up to the committed hint are chosen, provided that
// none of them is missing. So it needs no index, and the path of a write pays nothing for it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "env/files.h"
#include "storage/journal/journal.h"
#include "storage/journal/recovered_positions.h"
#include "storage/segments/segment_reader.h"

namespace conclave::storage {

class JournalCursor {
 public:
  struct Read {
    std::vector<consensus::Entry> entries;  // These continue where the last call ended. There may be none.
    bool is_at_end = false;                 // The journal has no further batch yet.
    uint64_t bytes_left = 0;                // an estimate of the entries in the batches that have not been read
  };

  // REQUIRES: first > 0.
  JournalCursor(env::Files& files, std::string directory, Index first)
      : files_(files), directory_(std::move(directory)), positions_(first.prev()) {}

  // Reads about `bytes` of the files. Errors: not_found (the journal does not hold the next entry), corrupt, io. After
  // an error the cursor must not be used again.
  Result<Read> next(const JournalExtent& extent, uint64_t bytes);

 private:
  struct Place {
    uint64_t segment = 0;
    uint64_t sequence = 0;  // of the next batch
    uint64_t offset = 0;
  };

  Result<> read_batch(SegmentReader& reader, std::vector<consensus::Entry>* entries);
  uint64_t bytes_left(const JournalExtent& extent) const;
  Error missing() const;

  env::Files& files_;
  const std::string directory_;
  RecoveredPositions positions_;
  std::optional<Place> place_;
  uint64_t file_bytes_ = 0;   // that were read
  uint64_t entry_bytes_ = 0;  // in them
};

}  // namespace conclave::storage
