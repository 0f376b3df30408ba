// Detects that files which a restart would need were deleted, truncated or replaced, and writes them again from
// memory. A process can keep writing to such a file without an error. Loop thread only; disk calls run on the workers.
//
// The journal first continues in a new segment, then a snapshot replaces the lost entries, and the identity comes last.
// A crash in between therefore leaves a directory on which the replica refuses to start, or abstains.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/alive.h"
#include "env/world.h"
#include "replica/log/driver.h"
#include "replica/log/snapshot_keeper.h"
#include "replica/members/roster.h"
#include "replica/options.h"

namespace conclave::replica {

class FileCheck {
 public:
  // Whatever has deleted the files may not have finished, so the loss is reported for this long after the repair.
  static constexpr Duration kReportedFor = Duration::seconds(60);

  // `on_failure` is called if a witness has lost files. It has no state from which to write them again.
  FileCheck(const env::World& world, const Options& options, storage::SnapshotStore& store, SnapshotKeeper& keeper,
            Driver& driver, Roster& roster, std::function<void(const Error&)> on_failure);

  // Call it regularly, but not while the state is being replaced.
  void run();
  // Describes the last loss, or returns an empty text.
  std::string loss() const;

 private:
  struct Listing {
    Result<> lock;
    std::vector<Result<bool>> are_intact;  // one for each segment
    bool lacks_identity = false;
  };

  void check_journal();
  void repair_journal(const std::vector<storage::LiveSegment>& segments, const Listing& listing);
  void check_snapshot();
  void replace_with_snapshot(Index at_least);
  void note_loss(std::string what);

  const env::World& world_;
  const Options& options_;
  storage::SnapshotStore& store_;
  SnapshotKeeper& keeper_;
  Driver& driver_;
  Roster& roster_;
  const std::function<void(const Error&)> on_failure_;

  Instant next_run_;
  storage::LiveSegment newest_checked_;  // as it was at the last check
  uint64_t damaged_segment_ = 0;         // the last one that was found damaged, which a later check might miss
  bool is_checking_journal_ = false;
  bool is_checking_snapshot_ = false;
  bool lacks_snapshot_ = false;
  std::optional<Index> snapshot_goal_;  // A snapshot is to begin when this much is applied.
  std::string loss_;
  Instant reported_until_{0};
  Alive alive_;
};

}  // namespace conclave::replica
