// Reads the committed entries of a journal in the order of their indexes, in bounded memory and across gaps. The
// journal may be that of a running replica or of an archive. Blocking; it never writes.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "consensus/api/entry.h"
#include "env/files.h"
#include "storage/segments/journal_format.h"
#include "storage/segments/recent_batches.h"

namespace conclave::backup {

// How a journal ends.
struct LogEnd {
  storage::SegmentHeader header;  // of the newest segment
  storage::BatchMark last_batch;
  storage::RecentBatches recent;                     // includes the last batch
  Index committed;                                   // the journal knows that everything up to here is committed
  Index highest;                                     // no segment holds a higher index
  std::optional<consensus::Ballot> ballot_at_start;  // of the entry at `after`, if the journal has one
  std::vector<consensus::Entry> undecided;           // the readable entries above `after` and `committed`, sorted
  std::vector<std::string> damage;                   // the first problems found, each with its file
};

// Calls `take` for the committed entries above `after`, until it returns false; `undecided` is empty in that case.
// Indexes that are missing or damaged are skipped, so `take` has to check that an entry follows the previous one.
// `journal` contains the directory `journal`. Errors: not_found, corrupt, unsupported, io.
Result<LogEnd> read_log(env::Files& journal, Index after, const std::function<bool(const consensus::Entry&)>& take);

}  // namespace conclave::backup
