#include "replica/vitals/file_check.h"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "storage/identity.h"
#include "storage/segments/journal_format.h"
#include "storage/segments/sector.h"

namespace conclave::replica {
namespace {

std::string path_of(const storage::LiveSegment& segment) {
  return fmt::format("{}/{}", storage::kJournalDirectory, storage::segment_name(segment.number));
}

bool is_missing(const auto& result) {
  return !result && result.error().kind == ErrorKind::not_found;
}

bool lacks_identity(env::Files& files, consensus::DiskId disk) {
  constexpr size_t kIdentityBytesMax = 1 << 16;
  const auto file =
      files.open(fmt::format("{}/{}", storage::kJournalDirectory, storage::kIdentityName), env::Files::Open::read_only);
  if (!file) return is_missing(file);
  const auto bytes = (*file)->read_at(0, kIdentityBytesMax);
  if (!bytes) return false;
  const auto identity = storage::decode_identity(*bytes);
  return !identity || identity->disk != disk;
}

// Returns whether the file with the segment's name has the last sector that was written to the segment.
Result<bool> is_intact(env::Files& files, const storage::LiveSegment& segment) {
  const auto file = files.open(path_of(segment), env::Files::Open::read_only);
  if (!file) return is_missing(file) ? Result<bool>(false) : std::unexpected(file.error());
  if (segment.written_to == 0) {
    const auto size = (*file)->size();
    if (!size) return std::unexpected(size.error());
    return *size >= segment.size;
  }
  const uint64_t offset = segment.written_to - storage::kSectorBytes;
  const auto sector = (*file)->read_at(offset, storage::kSectorBytes);
  if (!sector) return std::unexpected(sector.error());
  const uint64_t stamp = storage::sector_stamp(segment.number, segment.last_sequence, offset / storage::kSectorBytes);
  return sector->size() == storage::kSectorBytes && storage::stamp_matches(stamp, storage::stamp_of(*sector));
}

}  // namespace

FileCheck::FileCheck(const env::World& world, const Options& options, storage::SnapshotStore& store,
                     SnapshotKeeper& keeper, Driver& driver, Roster& roster,
                     std::function<void(const Error&)> on_failure)
    : world_(world),
      options_(options),
      store_(store),
      keeper_(keeper),
      driver_(driver),
      roster_(roster),
      on_failure_(std::move(on_failure)),
      next_run_(world.clock.now()) {}

void FileCheck::run() {
  if (options_.disk_check_interval == Duration{0} || CONCLAVE_PLANT(deleted_files_unnoticed)) return;
  if (!options_.consensus.witness && snapshot_goal_ && driver_.applied() >= *snapshot_goal_ && !keeper_.busy() &&
      !keeper_.waits_after_failure()) {
    snapshot_goal_.reset();
    keeper_.begin_now({});
  }
  if (world_.clock.now() < next_run_) return;
  next_run_ = world_.clock.now() + options_.disk_check_interval * 2;
  if (!is_checking_snapshot_) check_snapshot();
  if (!is_checking_journal_) check_journal();
}

std::string FileCheck::loss() const {
  return world_.clock.now() < reported_until_ ? loss_ : std::string();
}

void FileCheck::check_journal() {
  storage::JournalExtent extent = driver_.journal().extent();
  if (extent.segments.back().first_sequence >= extent.end_sequence) return;  // Its file is being put in place.
  is_checking_journal_ = true;
  const auto listing = std::make_shared<Listing>();
  Task look = [&files = world_.journal_files, disk = options_.consensus.disk, segments = extent.segments,
               earlier = std::exchange(newest_checked_, extent.segments.back()), listing] {
    listing->lock = files.lock();
    listing->lacks_identity = lacks_identity(files, disk);
    for (const storage::LiveSegment& segment : segments) {
      // If an older copy has overwritten the file, later batches follow a hole.
      const Result<bool> was_intact = segment.number == earlier.number ? is_intact(files, earlier) : true;
      listing->are_intact.push_back(was_intact.value_or(false) ? is_intact(files, segment) : was_intact);
    }
  };
  world_.journal_worker.submit(std::move(look), alive_.guard([this, segments = std::move(extent.segments), listing] {
    is_checking_journal_ = false;
    repair_journal(segments, *listing);
  }));
}

void FileCheck::repair_journal(const std::vector<storage::LiveSegment>& segments, const Listing& listing) {
  if (is_missing(listing.lock)) {
    note_loss(listing.lock.error().message);
  } else if (!listing.lock) {
    return;  // The probe of the disk reports errors.
  }
  Index last;
  std::optional<Index> lost_through;
  for (size_t place = 0; place < segments.size(); ++place) {
    const storage::LiveSegment& segment = segments[place];
    last = std::max(last, segment.last);
    if (!listing.are_intact[place]) return;
    if (*listing.are_intact[place] && segment.number != damaged_segment_) continue;
    damaged_segment_ = std::max(damaged_segment_, segment.number);
    if (!lost_through) note_loss(path_of(segment) + " was deleted, truncated or replaced");
    lost_through = last;
    if (place + 1 == segments.size()) driver_.journal().begin_new_segment();
  }
  if (lost_through && (lacks_snapshot_ || keeper_.newest() < *lost_through))
    return replace_with_snapshot(*lost_through);
  if (lost_through) return driver_.journal().release(*lost_through);
  if (!listing.lacks_identity) return;
  note_loss(fmt::format("{}/{} was deleted, damaged or replaced", storage::kJournalDirectory, storage::kIdentityName));
  if (!lacks_snapshot_) roster_.save_identity([] {});
}

// The store forgets a file that it finds missing.
void FileCheck::check_snapshot() {
  const auto finish = [this](bool is_truncated) {
    is_checking_snapshot_ = false;
    const Index on_disk = store_.list().empty() ? Index() : store_.list().front().meta.index;
    lacks_snapshot_ = is_truncated || on_disk < keeper_.newest();
    if (!lacks_snapshot_) return;
    note_loss("the newest snapshot was deleted or truncated");
    replace_with_snapshot(Index());
  };
  is_checking_snapshot_ = true;
  const auto lock = std::make_shared<Result<>>();
  world_.snapshot_worker.submit(
      [&files = world_.files, is_separate = &world_.files != &world_.journal_files, lock] {
        if (is_separate) *lock = files.lock();
      },
      alive_.guard([this, lock, finish] {
        if (is_missing(*lock)) note_loss(lock->error().message);
        if (store_.list().empty()) return finish(false);
        const storage::SnapshotFile& newest = store_.list().front();
        store_.read(newest, std::max<uint64_t>(newest.size, 1) - 1, 1,
                    alive_.guard([finish](const Result<Bytes>& last) { finish(last && last->empty()); }));
      }));
}

void FileCheck::replace_with_snapshot(Index at_least) {
  if (!keeper_.busy()) snapshot_goal_ = std::max(snapshot_goal_.value_or(Index()), at_least);
}

void FileCheck::note_loss(std::string what) {
  CONCLAVE_PROBE("replica.files-deleted");
  if (options_.consensus.witness) return on_failure_({ErrorKind::io, std::move(what)});
  if (loss().empty()) {
    log::error("health", "files of this replica are missing; writing them again from memory", {{"reason", what}});
    loss_ = std::move(what);
  }
  reported_until_ = world_.clock.now() + kReportedFor;
}

}  // namespace conclave::replica
