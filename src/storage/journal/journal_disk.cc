#include "storage/journal/journal_disk.h"

#include <utility>

#include "base/assert.h"
#include "base/plant.h"

namespace conclave::storage {

Result<Duration> JournalDisk::write(const Write& write) {
  auto took = unless_failed([&] { return write_and_sync(write); });
  if (took) return took;
  file_.reset();
  if (write.new_segment && is_shortage(took.error())) {
    abandoned_ = pool_.path_of(write.new_segment->number);
    (void)remove_abandoned();  // Otherwise reserve() tries again.
  }
  return took;
}

// It must not become a spare: after a crash its number could be used again, and its stamps would then look valid.
Result<> JournalDisk::remove_abandoned() {
  if (abandoned_.empty()) return {};
  if (auto removed = files_.remove(abandoned_); !removed && removed.error().kind != ErrorKind::not_found)
    return removed;
  abandoned_.clear();
  return {};
}

Result<Duration> JournalDisk::write_and_sync(const Write& write) {
  CONCLAVE_ASSERT(write.new_segment || file_ != nullptr);
  if (write.new_segment) {
    file_.reset();
    auto file = pool_.place(write.new_segment->number, write.segment_bytes);
    if (!file) return std::unexpected(file.error());
    file_ = std::move(*file);
    path_ = pool_.path_of(write.new_segment->number);
  }
  const Instant before = clock_.now();
  if (auto ok = write_and_sync_at(write.offset, write.batch); !ok) return std::unexpected(ok.error());
  if (write.new_segment) {
    if (auto ok = write_and_sync_at(0, encode_segment_header(*write.new_segment)); !ok) {
      return std::unexpected(ok.error());
    }
  }
  return clock_.now() - before;
}

Result<> JournalDisk::write_and_sync_at(uint64_t offset, BytesView bytes) {
  if (faults_.fires("journal.write")) return fail(ErrorKind::io, path_ + ": write: injected fault");
  if (faults_.fires("journal.sync")) return fail(ErrorKind::io, path_ + ": sync: injected fault");
  if (CONCLAVE_PLANT(journal_not_synced)) return file_->write_at(offset, bytes);
  auto done = file_->write_and_sync(offset, bytes);
  if (!done && CONCLAVE_PLANT(failed_sync_retried)) done = file_->sync();
  return done;
}

Result<> JournalDisk::reserve(uint64_t bytes) {
  return unless_failed([&] {
    const auto removed = remove_abandoned();
    return removed ? pool_.reserve(bytes) : removed;
  });
}

Result<bool> JournalDisk::prepare_step(uint64_t bytes) {
  if (failure_) return std::unexpected(*failure_);
  return pool_.prepare_step(bytes);
}

Result<> JournalDisk::cut(uint64_t segment, uint64_t size) {
  auto file = files_.open(pool_.path_of(segment), env::Files::Open::read_write);
  if (!file) return std::unexpected(file.error());
  return (*file)->resize(size);
}

Result<> JournalDisk::sync_segment(uint64_t segment) {
  auto file = files_.open(pool_.path_of(segment), env::Files::Open::read_write);
  if (!file) return std::unexpected(file.error());
  return (*file)->sync();
}

}  // namespace conclave::storage
