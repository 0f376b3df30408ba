#include "admin/backup/core/archive.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "admin/backup/core/archive_files.h"
#include "admin/backup/core/archive_writer.h"
#include "admin/backup/core/held_state.h"
#include "admin/backup/core/history.h"
#include "base/plant.h"
#include "consensus/factory/factory.h"

namespace conclave::backup {
namespace {

constexpr uint64_t kBatchBytesMax = 4 << 20;
constexpr size_t kGapsPerUpdateMax = 4;

// The undecided entries that directly follow the index `end`.
std::vector<consensus::Entry> undecided_after(Index end, const LogEnd& log,
                                              const std::vector<storage::SnapshotFile>& snapshots) {
  // In a log that was copied from a leader, entries that follow another one than the snapshot's are void.
  if (log.committed < end && log.ballot_at_start && consensus::copies_a_log(log.header.engine) &&
      (snapshots.empty() || snapshots.back().meta.ballot != *log.ballot_at_start)) {
    return {};
  }
  std::vector<consensus::Entry> entries;
  for (const consensus::Entry& entry : log.undecided) {
    if (entry.index == end + entries.size() + 1) entries.push_back(entry);
  }
  return entries;
}

// The best snapshot to continue from is the oldest one that the log follows, because it leaves the smallest gap.
std::vector<storage::SnapshotFile> best_first(std::vector<storage::SnapshotFile> snapshots, Index log_resumes) {
  const auto followed =
      std::ranges::find_if(snapshots, [&](const auto& file) { return file.meta.index.next() >= log_resumes; });
  std::reverse(snapshots.begin(), followed);
  std::ranges::rotate(snapshots, followed);
  return snapshots;
}

}  // namespace

Result<ArchiveUpdate> Archive::update(const Directory& source, Gaps gaps) {
  update_ = {};
  batch_.clear();
  if (auto extended = extend(source, gaps); !extended) {
    archived_.reset();
    return std::unexpected(extended.error());
  }
  if (auto recorded = record_end(files_, end_); !recorded) return std::unexpected(recorded.error());
  return std::move(update_);
}

Result<> Archive::load() {
  if (is_data_directory(files_))
    return fail(ErrorKind::invalid_argument, "the path is a replica's data directory, not an archive");
  const auto needs_snapshot = begins_after_snapshot(files_);
  if (!needs_snapshot) return std::unexpected(needs_snapshot.error());
  if (auto whole = check_no_file_is_missing(files_, *needs_snapshot ? 1 : 0); !whole) return whole;
  const auto snapshots = complete_snapshots(files_);
  if (!snapshots) return std::unexpected(snapshots.error());
  const auto log = read_log(files_, Index(INT64_MAX), [](const consensus::Entry&) { return true; });
  if (!log && log.error().kind == ErrorKind::not_found) {
    if (!snapshots->empty()) {
      return fail(ErrorKind::invalid_argument, "the directory is not an archive: it has snapshots but no journal");
    }
    archived_.emplace();
    end_ = Index();
    return {};
  }
  if (!log && log.error().kind != ErrorKind::corrupt) return std::unexpected(log.error());
  // Earlier releases went on after a gap without a snapshot. Whatever was appended to that could not be restored.
  const auto ends_well = [&] {
    if (log->header.number >= kFirstArchiveSegment) return log->damage.empty();
    const auto history = read_history(files_, files_, CheckSnapshots::needed);
    return history && history->complete;
  };
  if (!log || !ends_well()) {
    return fail(ErrorKind::invalid_argument,
                "the archive is damaged or incomplete at its end (see conclave backup verify). The archive is "
                "unchanged; keep it, and start a new archive in another directory");
  }
  end_ = std::max(log->committed, snapshots->empty() ? Index() : snapshots->back().meta.index);
  auto surveyed = survey({files_, files_}, end_);
  if (!surveyed) return std::unexpected(surveyed.error());
  archived_ = *std::move(surveyed);
  return {};
}

Result<> Archive::extend(const Directory& source, Gaps gaps) {
  if (auto full = refuse_witness(source.journal); !full) return full;
  const bool is_first = !archived_;
  if (auto whole = is_first ? load() : check_no_file_is_missing(files_, archived_->snapshots.size()); !whole) {
    return whole;
  }
  const auto offered = survey(source, end_);
  if (!offered) return fail(offered.error().kind, "cannot read the replica's data: " + offered.error().message);
  const LogEnd& log = offered->log;
  if (log.committed == Index() && offered->snapshots.empty()) {
    return fail(ErrorKind::unavailable, "the replica has no data to archive yet");
  }
  source_header_ = log.header;
  promised_ = std::max(log.last_batch.hard_state.promised, archived_->log.last_batch.hard_state.promised);
  update_.source_removed = offered->membership && offered->membership->find(log.header.replica) == nullptr &&
                           is_data_directory(source.journal);

  if (end_ != Index()) {
    if (auto same = check_continues({files_, files_}, *archived_, source, *offered); !same) return same;
  }
  if (auto settled = is_first ? settle_archive(files_, archived_->log) : Result<>(); !settled) return settled;
  if (end_ == Index()) {
    const auto begun = continue_from(source, best_first(offered->snapshots, Index(UINT64_MAX)));
    if (!begun) return std::unexpected(begun.error());
  } else if (log.committed < end_ || (log.committed == end_ && log.undecided.empty())) {
    return {};
  }
  while (update_.gaps.size() < kGapsPerUpdateMax) {
    const auto resumes = copy_log(source);
    if (!resumes) return std::unexpected(resumes.error());
    if (*resumes == Index()) return {};
    update_.stopped_at_gap = gaps == Gaps::avoid;
    if (update_.stopped_at_gap) return {};
    const Index missing = end_.next();
    const auto snapshots = complete_snapshots(source.files);
    if (!snapshots) return std::unexpected(snapshots.error());
    if (log.header.previous == 0 && CONCLAVE_PLANT(new_disk_overwrites_archive)) archived_->log = {};
    if (CONCLAVE_PLANT(archive_gap_ignored)) {
      end_ = resumes->prev();
      continue;
    }
    const auto continued = continue_from(source, best_first(*snapshots, *resumes));
    if (!continued) return std::unexpected(continued.error());
    if (!*continued) {
      return fail(ErrorKind::unavailable,
                  fmt::format("the replica's log lacks index {}, and the replica has no intact snapshot after that "
                              "index. Archive another replica's log instead",
                              missing.value));
    }
    update_.gaps.push_back({.first = missing, .last = end_});
  }
  return fail(ErrorKind::unavailable, "the replica deletes its log entries faster than they can be archived");
}

Result<Index> Archive::copy_log(const Directory& source) {
  Index resumes;
  Result<> written;
  const auto log = read_log(source.journal, end_, [&](const consensus::Entry& entry) {
    if (entry.index != end_.next()) {
      resumes = entry.index;
      return false;
    }
    add(entry);
    archived_->fingerprints.add(entry);
    end_ = entry.index;
    if (batch_.sectors() * storage::kSectorBytes >= std::min(kBatchBytesMax, segment_bytes_)) written = flush();
    return written.has_value();
  });
  if (!written) return std::unexpected(written.error());
  if (!log) return fail(log.error().kind, "cannot read the replica's data: " + log.error().message);
  if (resumes == Index() && log->committed > end_) resumes = log->committed.next();

  // Most undecided entries were acknowledged, so `conclave recover` wants them. The next batch replaces them.
  auto undecided = undecided_after(end_, *log, archived_->snapshots);
  const bool has_them = std::ranges::mismatch(undecided, archived_->log.undecided).in1 == undecided.end();
  if (batch_.empty() && has_them) return resumes;
  for (const consensus::Entry& entry : undecided) add(entry);
  if (auto flushed = flush(); !flushed) return std::unexpected(flushed.error());
  archived_->log.undecided = std::move(undecided);
  return resumes;
}

Result<bool> Archive::continue_from(const Directory& source, const std::vector<storage::SnapshotFile>& snapshots) {
  for (const storage::SnapshotFile& file : snapshots) {
    if (file.meta.index <= end_) continue;
    // The journal names the cell, so it comes before the first snapshot.
    if (auto begun = end_ == Index() ? flush() : Result<>(); !begun) return std::unexpected(begun.error());
    if (const auto copied = copy_snapshot(source.files, file, source_header_.cell, files_); !copied) {
      if (copied.error().kind == ErrorKind::corrupt) continue;
      return std::unexpected(copied.error());
    }
    update_.bytes += file.size;
    archived_->snapshots.push_back(file);
    end_ = file.meta.index;
    if (auto flushed = flush(); !flushed) return std::unexpected(flushed.error());
    return true;
  }
  return false;
}

// Every batch begins by voiding the undecided entries of the previous one.
void Archive::add(const consensus::Entry& entry) {
  if (batch_.empty()) batch_.add_truncation(archived_->log.committed.next());
  batch_.add_entry(entry);
}

Result<> Archive::flush() {
  if (batch_.empty()) batch_.add_truncation(archived_->log.committed.next());
  const consensus::HardState state{.promised = promised_, .committed = end_};
  auto written = append_batch(files_, source_header_, state, segment_bytes_, batch_, &archived_->log);
  update_.bytes += batch_.bytes().size();
  archived_->log.undecided.clear();
  batch_.clear();
  return written;
}

}  // namespace conclave::backup
