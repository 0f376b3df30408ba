// Scheduled backups: starts a round (admin/backup/scheduled/round.h) at intervals while this replica serves, and
// reports what the rounds found.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "os/world.h"
#include "server/backup/round.h"
#include "server/backup/settings.h"
#include "server/backup/snapshot_requests.h"
#include "server/part.h"
#include "server/replica/part.h"

namespace conclave::server {

class BackupPart final : public Part {
 public:
  // References outlive *this.
  BackupPart(const BackupSettings& settings, const ReplicaSettings& own, os::World& world, ReplicaPart& replica)
      : settings_(settings), own_(own), world_(world), replica_(replica) {}
  ~BackupPart() override { world_.loop().cancel(timer_); }

  Result<> start() override { return {}; }
  void begin() override;
  void stop() override;
  void describe(wire::admin::ReplicaStatus* status) const override;
  std::vector<PartFigures> figures() const override;

  // Why the last attempt to archive or to back up failed, in one line; empty if it did not.
  const std::string& problem() const { return archive_problem_.empty() ? backup_problem_ : archive_problem_; }

 private:
  void schedule(Duration delay);
  void run();
  void watch_round(Instant disk_worked_at);
  bool is_due() const;
  std::vector<std::string> arguments();
  void on_done(const Result<std::string>& output);
  void on_backup_failed(std::string_view why);
  void note(std::string_view why, std::string* problem);

  const BackupSettings& settings_;
  const ReplicaSettings& own_;
  os::World& world_;
  ReplicaPart& replica_;
  env::TimerId timer_ = 0;  // starts the next round, or kills the running one
  std::unique_ptr<BackupRound> round_;
  std::optional<SnapshotRequests> requests_;  // They also come from `backup save --from`.
  int64_t backup_ms_ = 0;    // the time of the newest backup in the directory, whichever replica took it
  int64_t archived_ms_ = 0;  // likewise, of the last update of the archive
  int64_t gap_ms_ = 0;       // and of its last gap
  Instant began_at_{0};      // of the last round
  Instant due_at_{0};        // the next round
  Index snapshot_;           // the replica's newest one when the last round began
  std::string own_backup_;   // the last one that this process took, in the round that began at own_backup_at_
  Instant own_backup_at_{0};
  Instant retry_at_{0};  // after a failed backup
  uint64_t failures_ = 0;
  std::string archive_problem_, backup_problem_;
  std::string logged_;  // a lasting problem is logged once
};

}  // namespace conclave::server
