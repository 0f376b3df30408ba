#include "admin/backup/scheduled/round.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <fstream>
#include <iterator>
#include <optional>
#include <ranges>
#include <set>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <thread>
#include <unistd.h>
#include <utility>

#include "admin/backup/beside.h"
#include "admin/backup/core/archive.h"
#include "admin/backup/core/archive_files.h"
#include "admin/backup/scheduled/claim.h"
#include "admin/backup/scheduled/retention.h"
#include "admin/backup/source/fresh_snapshot.h"
#include "base/printing/printable.h"
#include "cli/command/output.h"
#include "os/clock.h"
#include "os/error.h"
#include "storage/identity.h"
#include "storage/inspect.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;
using backup::Archive;
using backup::Stored;

constexpr uint64_t kSegmentBytes = 8 << 20;  // every round reads the last segment
constexpr int64_t kClockSkewMs = 300'000;    // between the machines that share the directory
constexpr int64_t kRestartPauseMsMax = 3'600'000;
constexpr int kAttemptsMax = 5;
// Their modification times are those of the last update of the archive, and of its last gap.
constexpr const char* kArchivedMark = "ARCHIVED";  // lists the replicas that have updated it
constexpr const char* kGapMark = "GAP";
constexpr const char* kWaitingMark = "WAITING";  // lists the replicas that lack the archive's next entry

// Another attempt with the same archive would fail in the same way.
bool is_damage(const Error& error) {
  return error.kind == ErrorKind::corrupt || error.kind == ErrorKind::invalid_argument;
}

uint64_t bytes_in(const fs::path& directory) {
  uint64_t bytes = 0;
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (const uint64_t size = at->file_size(error); !error) bytes += size;
  }
  return bytes;
}

class ScheduledRound {
 public:
  explicit ScheduledRound(const ScheduledOptions& options)
      : options_(options), directory_(fs::path(options.directory) / options.cell_identity) {}

  int run() {
    if (const auto done = work(); !done) problem("archive_problem", done.error());
    // Lowering backup.keep frees a full disk. Otherwise, only a new backup makes old ones expire.
    if (const auto removed = is_full_ && source_ ? remove_expired() : Result<>(); !removed) {
      problem("backup_problem", removed.error());
    }
    const auto newest_backup = newest(/*is_archive=*/false);
    fmt::print("backup_ms\t{}\narchived_ms\t{}\ngap_ms\t{}\n{}", newest_backup ? newest_backup->time_ms : 0,
               time_of(kArchivedMark), time_of(kGapMark), report_);
    return has_failed_ ? kExitFailed : 0;
  }

 private:
  Result<> work() {
    if (const auto root = open_existing_directory(options_.directory); !root) return std::unexpected(root.error());
    auto files = os::Files::open_directory(directory_);
    if (!files) return std::unexpected(files.error());
    files_ = *std::move(files);
    if (const auto locked = files_->lock(); !locked) {
      return locked.error().kind == ErrorKind::unavailable ? Result<>() : locked;  // another replica has the lock
    }
    unlock_at_sigterm(files_->lock_descriptor());
    const auto rival = claim_.take(options_.replica);
    if (!rival) return std::unexpected(rival.error());
    if (*rival) {
      report_ += fmt::format("lock_problem\t{}\n", printable(**rival));
      return {};
    }
    auto source = Source::open(options_.from, options_.journal);
    if (!source) return std::unexpected(source.error());
    source_.emplace(*std::move(source));
    source_->unlock();
    source_->yield_to_replica();
    remove_leftovers();

    if (!newest(/*is_archive=*/true)) {
      // If there is a backup, its archive was deleted.
      if (auto marked = newest(/*is_archive=*/false) ? set_mark(kGapMark) : Result<>(); !marked) return marked;
      if (auto begun = begin_archive(next(/*is_archive=*/true), std::nullopt); !begun) return begun;
    }
    const Stored archive = *newest(/*is_archive=*/true);
    const auto is_whole = update_in_turn(archive);
    if (!is_whole) return replace_if_damaged(archive, is_whole.error());
    if (!*is_whole) return {};
    ::unlink((directory_ / kWaitingMark).c_str());
    if (auto marked = set_mark(kArchivedMark, with_self(kArchivedMark)); !marked) return marked;
    std::optional<Stored> last = newest(/*is_archive=*/false);
    Result<> done;
    if (options_.may_back_up && is_backup_due()) {
      done = take_backup(archive);
    } else if (options_.may_back_up && last && last->number > archive.number) {
      last->is_archive = true;  // A gap or a full disk has kept the archive of that backup from beginning.
      done = begin_archive(*last, archive);
    } else {
      return renew_if_long(archive);
    }
    if (!done) problem("backup_problem", done.error());
    return {};
  }

  // --- the directory

  std::string path_of(const Stored& stored) const { return directory_ / stored.name(); }

  std::vector<std::string> names() const {
    std::vector<std::string> found;
    std::error_code error;
    for (fs::directory_iterator at(directory_, error), end; !error && at != end; at.increment(error)) {
      found.push_back(at->path().filename());
    }
    return found;
  }

  std::vector<Stored> list() const {
    std::vector<Stored> stored;
    for (const std::string& name : names()) {
      if (const auto one = backup::parse_stored(name)) stored.push_back(*one);
    }
    std::ranges::sort(stored);
    return stored;
  }

  std::optional<Stored> newest(bool is_archive) const {
    const std::vector<Stored> stored = list();
    for (const Stored& one : std::views::reverse(stored)) {
      if (is_archive ? one.is_archive : is_whole_backup(one)) return one;
    }
    return std::nullopt;
  }

  // A backup that was truncated after its verification does not count.
  bool is_whole_backup(const Stored& stored) const {
    return !stored.is_archive && files_ != nullptr && backup::has_its_end(*files_, stored.name());
  }

  Stored next(bool is_archive) const {
    const std::vector<Stored> stored = list();
    return {.number = stored.empty() ? 1 : stored.back().number + 1, .is_archive = is_archive, .time_ms = now_ms_};
  }

  // Returns the replicas that the mark lists, and this one.
  std::set<int64_t> with_self(const char* mark) const {
    std::ifstream file(directory_ / mark);
    std::set<int64_t> replicas{std::istream_iterator<int64_t>(file), {}};
    replicas.insert(options_.replica);
    return replicas;
  }

  Result<> set_mark(const char* mark, const std::set<int64_t>& replicas = {}) const {
    std::ofstream file(directory_ / mark);
    file << fmt::format("{}", fmt::join(replicas, " ")) << std::flush;
    return file ? Result<>() : os::errno_fail(errno, "write", (directory_ / mark).string());
  }

  int64_t time_of(const char* mark) const {
    struct stat status{};
    if (::stat((directory_ / mark).c_str(), &status) != 0) return 0;
    return status.st_mtim.tv_sec * 1000 + status.st_mtim.tv_nsec / 1'000'000;
  }

  bool is_older(const Stored& stored, int64_t age_ms) const {
    return now_ms_ - stored.time_ms >= age_ms || stored.time_ms > now_ms_ + kClockSkewMs;
  }

  // If the clocks of two machines differ much, each finds the other's backup outdated. They must not take turns until
  // the whole history has expired.
  bool is_backup_due() const {
    const auto own = backup::parse_stored(fs::path(options_.own_backup).filename().string());
    const auto last = newest(/*is_archive=*/false);
    if (own && last && last->number >= own->number) return false;
    return !last || is_older(*last, options_.every.ms());
  }

  void remove_leftovers() const {
    for (const std::string& name : names()) {
      std::error_code ignored;
      if (name.ends_with(".unfinished") && backup::parse_stored(fs::path(name).stem().string())) {
        fs::remove_all(directory_ / name, ignored);
      }
    }
  }

  // Each is renamed first, so that a crash cannot leave a partial archive under its name. A damaged backup does not
  // count towards backup.keep, and at least one that stays has passed all its checksums in this round.
  Result<> remove_expired() {
    const std::vector<Stored> stored = list();
    auto keep = static_cast<size_t>(options_.keep);
    if (backup::expired(stored, keep).empty()) return {};
    size_t seen = 0;
    for (const Stored& one : std::views::reverse(stored)) {
      if (one.is_archive || seen++ >= keep) continue;
      has_verified_ = has_verified_ || storage::inspect_snapshot(*files_, one.name(), [](const auto&) {}).has_value();
      if (!has_verified_ || !is_whole_backup(one)) ++keep;
    }
    for (const Stored& old : backup::expired(stored, keep)) {
      std::error_code error;
      fs::rename(path_of(old), path_of(old) + ".unfinished", error);
      if (!error) fs::remove_all(path_of(old) + ".unfinished", error);
      if (error) return os::errno_fail(error.value(), "remove", path_of(old));
      report_ += fmt::format("deleted\t{}\n", printable(path_of(old)));
    }
    return {};
  }

  // --- archives

  // Returns false if it stopped at a gap.
  Result<bool> update(const std::string& path, Archive::Gaps gaps) {
    const auto files = os::Files::open_directory(path);
    if (!files) return std::unexpected(files.error());
    Archive archive(**files, kSegmentBytes);
    auto done = archive.update({source_->data(), source_->journal()}, gaps);
    // The replica may have deleted a file that was being read.
    for (int attempt = 1; !done && attempt < kAttemptsMax; ++attempt) {
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
      done = archive.update({source_->data(), source_->journal()}, gaps);
    }
    if (!done) return fail(done.error().kind, path + ": " + done.error().message);
    for (const auto& gap : done->gaps) report_ += fmt::format("gap\t{} to {}\n", gap.first.value, gap.last.value);
    if (const auto marked = done->gaps.empty() ? Result<>() : set_mark(kGapMark); !marked) {
      return std::unexpected(marked.error());
    }
    return !done->stopped_at_gap;
  }

  // A replica that has just caught up by a snapshot lacks entries that the others still have, so it returns false until
  // they have had their turn.
  Result<bool> update_in_turn(const Stored& archive) {
    const auto is_whole = update(path_of(archive), Archive::Gaps::avoid);
    if (!is_whole || *is_whole) return is_whole;
    const std::set<int64_t> waiting = with_self(kWaitingMark);
    const bool may_wait = !std::ranges::includes(waiting, with_self(kArchivedMark)) &&
                          now_ms_ - time_of(kArchivedMark) < 3 * options_.archive_every.ms() + 5'000;
    // The gap is marked first, because the update may fail after it has passed the gap.
    const auto marked = may_wait ? set_mark(kWaitingMark, waiting) : set_mark(kGapMark);
    if (!marked) return std::unexpected(marked.error());
    return may_wait ? false : update(path_of(archive), Archive::Gaps::allow);
  }

  static Index newest_snapshot_in(env::Files& files) {
    const auto snapshots = backup::complete_snapshots(files);
    return !snapshots || snapshots->empty() ? Index() : snapshots->back().meta.index;
  }

  // A new archive begins with a copy of the replica's newest snapshot and of the log since then. It is worth its space
  // only if that leaves out most of the present archive's log, so an idle cell never gets one.
  Result<> renew_if_long(const Stored& archive) {
    const fs::path path = path_of(archive);
    if (bytes_in(path / storage::kJournalDirectory) <=
        std::max(static_cast<uint64_t>(options_.log_bytes_max), 4 * bytes_in(path / backup::kSnapshotDirectory))) {
      return {};
    }
    const auto files = os::Files::open_directory(path);
    if (!files) return std::unexpected(files.error());
    const Index begin = newest_snapshot_in(**files), end = std::max(begin, backup::recorded_end(**files));
    const Index middle = begin + (end - begin) / 2;
    if (newest_snapshot_in(source_->data()) <= middle) return {};
    return begin_archive(next(/*is_archive=*/true), archive, middle.next());
  }

  Result<> begin_archive(const Stored& archive, const std::optional<Stored>& previous, Index snapshot_min = {}) {
    auto beside = Beside::begin(path_of(archive));
    if (!beside) return std::unexpected(beside.error());
    if (const auto begun = update(beside->directory(), Archive::Gaps::allow); !begun)
      return std::unexpected(begun.error());
    // The replica's newest snapshot may have turned out to be damaged.
    const auto files = os::Files::open_directory(beside->directory());
    if (!files || newest_snapshot_in(**files) < snapshot_min)
      return files ? Result<>() : std::unexpected(files.error());
    const auto overlaps = previous ? update(path_of(*previous), Archive::Gaps::avoid) : true;
    if (!overlaps) return std::unexpected(overlaps.error());
    return *overlaps ? beside->finish(beside->directory()) : Result<>();  // otherwise the previous one goes on
  }

  // Always returns the error. If the cause is the replica and not the archive, new archives must not fill the disk.
  Result<> replace_if_damaged(const Stored& archive, Error error) {
    if (is_damage(error) && is_older(archive, std::min(options_.every.ms(), kRestartPauseMsMax)) &&
        set_mark(kGapMark) && begin_archive(next(/*is_archive=*/true), std::nullopt)) {
      error.message += "; a new archive was started";
    }
    return std::unexpected(std::move(error));
  }

  // --- backups

  Result<> take_backup(const Stored& archive) {
    const Stored stored = next(/*is_archive=*/false);
    auto beside = Beside::begin(path_of(stored));
    if (!beside) return std::unexpected(beside.error());
    // Under load, a large snapshot takes minutes. The next round reports an error of the archive.
    const os::Clock clock;
    const auto keep_archiving = [&, due = clock.now() + options_.archive_every]() mutable {
      if (clock.now() < due) return;
      if (update(path_of(archive), Archive::Gaps::avoid).value_or(false)) {
        (void)set_mark(kArchivedMark, with_self(kArchivedMark));
      }
      due = clock.now() + options_.archive_every;
    };
    const auto saved = save_fresh_snapshot(*source_, beside->directory(), "state", keep_archiving);
    if (!saved && (saved.error().kind != ErrorKind::unsupported || !options_.may_replay))
      return std::unexpected(saved.error());
    const Result<std::string> name = saved ? Result<std::string>("state") : save_by_replay(beside->directory());
    if (!name) return std::unexpected(name.error());
    // The archive comes first, because a restore takes a backup without one for a sign of damage.
    const Stored following{.number = stored.number, .is_archive = true, .time_ms = stored.time_ms};
    source_->wait_until_written();  // The previous archive must reach the snapshot with which the new one begins.
    const auto begun = is_intact(archive) ? begin_archive(following, archive) : replace_damaged(archive, following);
    if (auto named = beside->finish(beside->directory() + "/" + *name); !named) return named;
    has_verified_ = true;
    report_ += fmt::format("saved\t{}\n", printable(path_of(stored)));
    const auto removed = remove_expired();  // also if the disk was too full for the new archive
    return begun ? removed : begun;
  }

  // It is for a replica that has no room for a snapshot. Returns the name of the file.
  Result<std::string> save_by_replay(const std::string& directory) const {
    const auto files = os::Files::open_directory(directory);
    auto held = files ? source_->read({}) : std::unexpected(files.error());
    if (!held) return std::unexpected(held.error());
    held->at.taken_ms = now_ms_;
    const auto written = backup::write_state(**files, "state", held->at, *held->service, {});
    const auto state = written ? read_back(directory, "state/" + written->name) : std::unexpected(written.error());
    if (!state) return std::unexpected(state.error());
    return "state/" + written->name;
  }

  bool is_intact(const Stored& archive) const {
    const auto source = Source::open(path_of(archive), "");
    const auto history = source ? source->history(backup::CheckSnapshots::needed) : std::unexpected(source.error());
    return history ? history->complete && history->damage.empty() : !is_damage(history.error());
  }

  // Always returns an error.
  Result<> replace_damaged(const Stored& damaged, const Stored& successor) {
    if (auto marked = set_mark(kGapMark); !marked) return marked;
    if (auto begun = begin_archive(successor, std::nullopt); !begun) return begun;
    return fail(ErrorKind::corrupt,
                path_of(damaged) + ": the archive is damaged (see conclave backup verify); a new archive was started");
  }

  void problem(std::string_view key, const Error& error) {
    has_failed_ = true;
    is_full_ = is_full_ || error.kind == ErrorKind::no_space;
    report_ += fmt::format("{}\t{}\n", key, printable(error.message));
  }

  const ScheduledOptions& options_;
  const fs::path directory_;
  const int64_t now_ms_ = os::Clock().wall_ms();
  std::unique_ptr<os::Files> files_;  // of directory_
  DirectoryClaim claim_{directory_};  // It is released before the lock of files_.
  std::optional<Source> source_;
  std::string report_;
  bool has_failed_ = false;
  bool is_full_ = false;
  bool has_verified_ = false;  // a backup that stays was read completely in this round
};

}  // namespace

int run_scheduled_round(const ScheduledOptions& options) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != options.parent) return refuse("only a server runs this command; set backup.directory instead");
  std::ofstream("/proc/self/oom_score_adj") << 1000;  // the kernel kills this process before the replica
  return ScheduledRound(options).run();
}

}  // namespace conclave::cli
