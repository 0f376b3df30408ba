// Notices that files were deleted from an archive, as a clean-up by age does, without reading the whole archive.
// Blocking.
#pragma once

#include <cstddef>

#include "base/ids.h"
#include "base/result.h"
#include "env/files.h"

namespace conclave::backup {

// Returns true if the archive's own journal refers to a snapshot at its beginning.
Result<bool> begins_after_snapshot(env::Files& archive);

// Error: invalid_argument, if a segment before the newest one is missing, or there are fewer snapshots than this.
Result<> check_no_file_is_missing(env::Files& archive, size_t snapshots_min);

// A journal whose end was cut off looks like one whose writer crashed, so a separate file records how far the archive
// has reached. It is written after the log, and so may be behind. Release 0.2.0 does not write it, which reads as 0.
Index recorded_end(env::Files& archive);
Result<> record_end(env::Files& archive, Index end);

}  // namespace conclave::backup
