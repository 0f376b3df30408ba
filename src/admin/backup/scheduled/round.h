// One round of the scheduled backups, which a server runs as its child (server/backup): archives the log, and takes a
// backup if one is due. The directory is the only state, so replicas that share it take turns under its lock. Blocking.
//
// Invariants:
//   - A backup gets its name only after it was read back and had the digest of the state from which it was written.
//   - A backup is deleted only while `keep` newer ones are there, complete and verified.
//   - A new archive begins no later than the previous one ends.
#pragma once

#include <cstdint>
#include <string>

#include "base/time.h"

namespace conclave::cli {

struct ScheduledOptions {
  std::string directory;
  std::string cell_identity;  // names the subdirectory, so that a restored cell leaves the former one's backups alone
  std::string from;
  std::string journal;
  Duration every{0};
  Duration archive_every{0};
  int64_t keep = 1;
  int64_t replica = 0;
  int64_t log_bytes_max = 0;  // the limit per archive, which bounds the replay time of a restore
  std::string own_backup;     // the path of the one that this server has taken less than `every` ago, if any
  bool may_back_up = false;   // Otherwise it only archives.
  bool may_replay = false;    // There is memory for a second copy of the state.
  int64_t parent = 0;         // the round is killed when this process ends
};

// Prints lines of "KEY<tab>VALUE" for the server. The exit code is 1 if they report a problem.
int run_scheduled_round(const ScheduledOptions& options);

}  // namespace conclave::cli
