// Finds the newest state in a directory of backups and archives. Blocking; it never writes.
#pragma once

#include <string>
#include <vector>

#include "admin/backup/core/held_state.h"
#include "base/result.h"

namespace conclave::cli {

struct NewestState {
  std::string path;  // of the backup or archive that has it
  bool is_archive = false;
  Zxid zxid;
  std::vector<std::string> damage;  // A newer state may have been lost to this.

  Result<backup::HeldState> load() const;
};

// `directory` is an archive, a directory with backups and archives, or the parent of exactly one such directory.
Result<NewestState> find_newest_state(const std::string& directory);

// Returns whether this scheduled backup or archive has others beside it that may have later writes.
bool is_followed(const std::string& file);

}  // namespace conclave::cli
