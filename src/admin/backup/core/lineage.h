// Decides whether a replica's data continues the history in an archive. Names decide nothing alone: a cell that is
// bootstrapped again has the same name, and a replica with a new disk has the same number. Blocking; it never writes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "admin/backup/core/committed_log.h"
#include "base/result.h"
#include "consensus/api/membership.h"
#include "env/files.h"
#include "storage/snapshots/snapshot_store.h"

namespace conclave::backup {

// A data directory or an archive. `journal` is as in read_held_state.
struct Directory {
  env::Files& files;
  env::Files& journal;
};

// Checksums of the last committed entries up to some index. Ballots are left out: they differ between replicas.
class Fingerprints {
 public:
  static constexpr size_t kEntriesMax = 1024;
  enum class Match : uint8_t { same, different, unknown };  // unknown: they have no transaction in common

  void add(const consensus::Entry& entry);
  Match compare(const Fingerprints& other) const;

 private:
  struct Fingerprint {
    consensus::EntryKind kind = consensus::EntryKind::noop;
    uint64_t checksum = 0;
  };
  std::map<Index, Fingerprint> entries_;
};

struct Survey {
  LogEnd log;
  std::vector<storage::SnapshotFile> snapshots;  // oldest first
  Fingerprints fingerprints;
  std::optional<consensus::Membership> membership;  // the newest one, if it is in the part of the log that was read
};

// Reads the log from shortly before the index `through`, where the fingerprints end.
Result<Survey> survey(const Directory& directory, Index through);

// Succeeds if `source` belongs to the archive's cell and has the same history as far as both go. Both surveys are
// through the archive's last index. Errors: invalid_argument, if it does not; any other, if that cannot be decided now.
Result<> check_continues(const Directory& archive, const Survey& archived, const Directory& source,
                         const Survey& offered);

}  // namespace conclave::backup
