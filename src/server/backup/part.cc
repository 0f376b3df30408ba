#include "server/backup/part.h"

#include <algorithm>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>

#include "base/codec/text.h"
#include "base/log.h"
#include "base/printing/printable.h"
#include "replica/vitals/report.h"

namespace conclave::server {
namespace {

constexpr Duration kPoll = Duration::millis(100);
constexpr uint64_t kSnapshotsPerArchive = 16;  // an archive's log is limited to this many times storage.snapshot_bytes
constexpr Duration kRoundTimeMax = Duration::seconds(3600);
constexpr Duration kStallMax = Duration::seconds(10);
constexpr Duration kRetryPauseMax = Duration::seconds(300);

bool is_disk_stalled(const wire::admin::ReplicaStatus& status) {
  return status.progress() != nullptr && status.progress()->ailment == wire::admin::Ailment::disk_stalled;
}

}  // namespace

void BackupPart::begin() {
  if (!replica_.replica().status().witness) requests_.emplace(world_.env(), replica_.replica());
  if (!settings_.directory.empty()) schedule(kPoll);
}

void BackupPart::stop() {
  world_.loop().cancel(timer_);
  round_.reset();
  requests_.reset();
}

void BackupPart::schedule(Duration delay) {
  timer_ = world_.loop().schedule(delay, [this] { run(); });
}

// The replica deletes log entries two snapshots later, so under heavy load each snapshot starts a round.
bool BackupPart::is_due() const {
  const replica::Replica& replica = replica_.replica();
  if (!replica.serving() || replica.healing() || replica.state().cell_secret().empty()) return false;
  if (replica::report_of(replica).has_failed()) return false;  // Its files may be far behind its state.
  return world_.env().clock.now() >= due_at_ || (archive_problem_.empty() && replica.status().snapshot != snapshot_);
}

void BackupPart::run() {
  if (!is_due()) return schedule(kPoll);
  began_at_ = world_.env().clock.now();
  snapshot_ = replica_.replica().status().snapshot;
  auto round = BackupRound::start(world_.loop(), arguments(), [this](const auto& output) { on_done(output); });
  if (!round) return on_done(std::unexpected(round.error()));
  round_ = *std::move(round);
  watch_round(began_at_);
}

// A round that is blocked on this replica's disk would keep the other replicas out of the directory.
void BackupPart::watch_round(Instant disk_worked_at) {
  timer_ = world_.loop().schedule(Duration::seconds(1), [this, disk_worked_at] {
    const Instant now = world_.env().clock.now();
    if (now - disk_worked_at >= kStallMax || now - began_at_ >= kRoundTimeMax) return round_->terminate();
    watch_round(is_disk_stalled(report_of(replica_.replica())) ? disk_worked_at : now);
  });
}

std::vector<std::string> BackupPart::arguments() {
  const state::Service& state = replica_.replica().state();
  std::vector<std::string> words{
      "backup",
      "scheduled",
      "--directory=" + settings_.directory,
      "--from=" + own_.data_directory,
      "--cell-identity=" + uid_text(cell_uid(replica_.replica().cell(), state.cell_secret())),
      fmt::format("--every={}ms", settings_.interval.ms()),
      fmt::format("--archive-every={}ms", settings_.archive_interval.ms()),
      fmt::format("--keep={}", settings_.keep),
      fmt::format("--replica={}", own_.id),
      fmt::format("--log-bytes-max={}",
                  kSnapshotsPerArchive * std::min<uint64_t>(own_.options.snapshot_bytes, uint64_t{1} << 30)),
      fmt::format("--parent={}", getpid())};
  if (!own_backup_.empty() && began_at_ - own_backup_at_ < settings_.interval) {
    words.push_back("--own-backup=" + own_backup_);
  }
  if (!own_.journal_directory.empty()) words.push_back("--journal=" + own_.journal_directory);
  // A request for a snapshot would block on a disk that hangs, and keep the other replicas from archiving.
  if (world_.env().clock.now() < retry_at_ || is_disk_stalled(report_of(replica_.replica()))) return words;
  const replica::DigestStatus::Verdict verdict = replica_.replica().status().digests.verdict;
  if (verdict != replica::DigestStatus::Verdict::disputed && verdict != replica::DigestStatus::Verdict::differs) {
    words.emplace_back("--may-back-up");
    // In a container, running out of memory could kill the replica together with the round.
    const env::Memory& memory = world_.loop().memory();
    const size_t needed = memory.total() + memory.limits().unaccounted + state.counted_bytes();
    if (memory.limits().total == 0 || needed <= memory.limits().total) words.emplace_back("--may-replay");
  } else if (archived_ms_ != 0 && world_.env().clock.wall_ms() - backup_ms_ >= settings_.interval.ms()) {
    on_backup_failed("the state of this replica differs from that of another replica; run conclave doctor");
  }
  return words;
}

void BackupPart::on_done(const Result<std::string>& output) {
  world_.loop().cancel(timer_);
  if (!output) on_backup_failed(output.error().message);
  for (std::string_view rest = output ? std::string_view(*output) : ""; !rest.empty();) {
    std::string_view value = take_until('\n', &rest);
    const std::string_view key = take_until('\t', &value);
    if (key == "archive_problem") note(value, &archive_problem_);
    if (key == "backup_problem") on_backup_failed(value);
    if (key == "gap") log::warning("backup", "the archive has a gap, which cannot be restored", {{"entries", value}});
    if (key == "lock_problem") {
      log::warning("backup",
                   "file locks in backup.directory do not reach other machines: mount it without nolock or local_lock",
                   {{"other_replica", value}});
    }
    if (key == "deleted") log::info("backup", "deleted an expired backup or archive", {{"path", value}});
    if (key == "gap_ms") gap_ms_ = parse_number<int64_t>(value).value_or(0);
    if (key == "saved") {
      log::info("backup", "saved and verified a backup", {{"file", value}});
      own_backup_ = value;
      own_backup_at_ = began_at_;
    }
    if (key == "archived_ms") {
      const int64_t archived_ms = parse_number<int64_t>(value).value_or(0);
      if (std::exchange(archived_ms_, archived_ms) < archived_ms) archive_problem_.clear();
    }
    if (key == "backup_ms") {
      backup_ms_ = parse_number<int64_t>(value).value_or(0);
      if (world_.env().clock.wall_ms() - backup_ms_ < settings_.interval.ms() || rest.contains("saved\t")) {
        backup_problem_.clear();
      }
    }
  }
  if (problem().empty()) logged_.clear();
  round_.reset();
  due_at_ = world_.env().clock.now() + settings_.archive_interval;
  schedule(kPoll);
}

void BackupPart::on_backup_failed(std::string_view why) {
  retry_at_ = world_.env().clock.now() + std::min(settings_.interval, kRetryPauseMax);
  note(why, &backup_problem_);
}

void BackupPart::note(std::string_view why, std::string* problem) {
  ++failures_;
  *problem = printable(why);
  if (std::exchange(logged_, *problem) != *problem) {
    log::error("backup", "a scheduled backup failed", {{"directory", settings_.directory}, {"reason", why}});
  }
}

void BackupPart::describe(wire::admin::ReplicaStatus* status) const {
  if (settings_.directory.empty()) return;
  status->backups = wire::admin::Backups{.taken_at = backup_ms_ / 1000,
                                         .archived_at = archived_ms_ / 1000,
                                         .gap_at = gap_ms_ / 1000,
                                         .interval_s = settings_.interval.ms() / 1000,
                                         .problem = problem()};
  if (backup_ms_ != 0) status->backups->age_s = std::max<int64_t>(world_.env().clock.wall_ms() - backup_ms_, 0) / 1000;
}

std::vector<PartFigures> BackupPart::figures() const {
  if (settings_.directory.empty()) return {};
  const auto gauge = [](std::string_view name, int64_t ms, std::string_view help) {
    return PartFigures{.help = help, .figures = {{name, static_cast<uint64_t>(std::max<int64_t>(ms, 0) / 1000)}}};
  };
  std::vector<PartFigures> all{
      gauge("backup_time_seconds", backup_ms_, "Unix time of the newest verified backup, or 0"),
      gauge("backup_archive_time_seconds", archived_ms_, "Unix time at which the log was last archived, or 0"),
      gauge("backup_gap_time_seconds", gap_ms_, "Unix time at which the archive last missed log entries, or 0"),
      gauge("backup_interval_seconds", settings_.interval.ms(), "The setting backup.interval_ms, in seconds"),
      {.kind = PartFigures::Kind::counter,
       .help = "Failed attempts to archive the log or to take a backup",
       .figures = {{"backup_failures", failures_}}}};
  if (backup_ms_ != 0) {
    all.push_back(
        gauge("backup_age_seconds", world_.env().clock.wall_ms() - backup_ms_, "Age of the newest verified backup"));
  }
  return all;
}

}  // namespace conclave::server
