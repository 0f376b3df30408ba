// Notices that files were deleted from an archive, as a clean-up by age does, without reading the whole archive.
// Blocking; it never writes.
#pragma once

#include <cstddef>

#include "base/result.h"
#include "env/files.h"

namespace conclave::backup {

// Returns true if the archive's own journal refers to a snapshot at its beginning.
Result<bool> begins_after_snapshot(env::Files& archive);

// Error: invalid_argument, if a segment before the newest one is missing, or there are fewer snapshots than this.
Result<> check_no_file_is_missing(env::Files& archive, size_t snapshots_min);

}  // namespace conclave::backup
