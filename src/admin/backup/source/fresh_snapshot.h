// Saves the state of a running replica without building it a second time: the replica takes a snapshot, and that file
// is copied. Blocking.
#pragma once

#include <functional>
#include <string>

#include "admin/backup/core/held_state.h"
#include "admin/backup/source/source.h"

namespace conclave::cli {

// Writes the file `name` in the directory `target`, and verifies it. `meanwhile` is called several times a second until
// the snapshot is complete. Errors: unsupported, if the replica cannot be asked or takes no snapshot, so that
// only a replay of its log is left; unavailable, if the snapshot stalls; those of the disks.
Result<backup::VerifiedState> save_fresh_snapshot(const Source& source, const std::string& target,
                                                  const std::string& name, const std::function<void()>& meanwhile);

// Verifies a new backup as it is on the storage, and not in the page cache.
Result<backup::VerifiedState> read_back(const std::string& directory, const std::string& name);

}  // namespace conclave::cli
