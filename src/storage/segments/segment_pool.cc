#include "storage/segments/segment_pool.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "env/whole_file.h"
#include "storage/segments/journal_format.h"

namespace conclave::storage {
namespace {

constexpr uint64_t kPrepareStepBytes = 4 << 20;

// Somebody has removed a file that the journal does not need any more, to make room for instance: it is not missed.
bool is_gone(const Error& error) {
  return error.kind == ErrorKind::not_found && !CONCLAVE_PLANT(removed_spare_missed);
}

}  // namespace

std::string SegmentPool::path_of(uint64_t number) const {
  return directory_ + "/" + segment_name(number);
}

std::string SegmentPool::new_spare_path() {
  return directory_ + "/" + spare_name(next_spare_++);
}

uint64_t SegmentPool::spare_bytes() const {
  uint64_t sum = growing_ ? growing_spare_.size : 0;
  for (const Spare& spare : spares_) sum += spare.size;
  return sum;
}

Result<> SegmentPool::open() {
  auto names = files_.list(directory_);
  if (!names) return std::unexpected(names.error());
  for (const std::string& name : *names) {
    const auto number = parse_spare_name(name);
    if (!number) continue;
    next_spare_ = std::max(next_spare_, *number + (CONCLAVE_PLANT(spare_named_twice) ? 0 : 1));
    const std::string path = directory_ + "/" + name;
    auto file = files_.open(path, env::Files::Open::read_only);
    if (!file) return std::unexpected(file.error());
    const auto size = (*file)->size();
    if (!size) return std::unexpected(size.error());
    spares_.push_back({path, *size});
  }
  return {};
}

Result<> SegmentPool::discard_spares() {
  if (spares_.empty()) return {};
  for (const Spare& spare : spares_) {
    if (auto ok = files_.remove(spare.path); !ok) return ok;
  }
  spares_.clear();
  return files_.sync_directory(directory_);
}

Result<> SegmentPool::sync_names() {
  const auto synced = files_.sync_directory(directory_);
  return synced || is_gone(synced.error()) ? Result<>() : synced;
}

// The space of a removed file is freed gradually, so it is truncated first. The caller reports the earlier error.
void SegmentPool::discard(const std::string& path, std::unique_ptr<env::File> file) {
  (void)file->resize(0);
  file.reset();
  (void)files_.remove(path);
}

Result<> SegmentPool::check_space(const Spare& spare, uint64_t bytes) const {
  constexpr uint64_t kSmallFilesBytes = 64 << 10;
  if (!leaves_space_ || spare.size >= bytes || free_bytes() + spare.size >= 2 * bytes + kSmallFilesBytes) return {};
  return fail(ErrorKind::no_space, spare.path + ": No space left on device, except for the reserve for a restart");
}

Result<> SegmentPool::reserve(uint64_t bytes) {
  if (reserved_) return {};
  Spare spare;
  std::unique_ptr<env::File> file;
  while (!spares_.empty() && !file) {
    spare = spares_.front();
    auto opened = files_.open(spare.path, env::Files::Open::read_write);
    if (!opened && !is_gone(opened.error())) return std::unexpected(opened.error());
    spares_.erase(spares_.begin());
    if (opened) file = std::move(*opened);
  }
  if (file == nullptr && growing_) {
    spare = growing_spare_;
    const auto there = files_.exists(spare.path);
    if (!there) return std::unexpected(there.error());
    file = std::move(growing_);
    if (!*there) file.reset();
  }
  if (file == nullptr) {
    spare = {new_spare_path(), 0};
    auto created = env::create_with_directory(files_, spare.path);
    if (!created) return std::unexpected(created.error());
    file = std::move(*created);
  }
  if (spare.size != bytes) {
    auto grown = check_space(spare, bytes);
    if (grown) grown = file->resize(bytes);
    if (grown) grown = file->sync();
    if (!grown) {
      discard(spare.path, std::move(file));
      return std::unexpected(grown.error());
    }
  }
  reserved_ = {spare.path, bytes};
  return {};
}

Result<std::unique_ptr<env::File>> SegmentPool::place(uint64_t number, uint64_t bytes) {
  if (auto ok = reserve(bytes); !ok) return std::unexpected(ok.error());
  const std::string path = path_of(number);
  Spare spare = *std::exchange(reserved_, std::nullopt);
  if (auto ok = files_.rename(spare.path, path); !ok) {
    spares_.insert(spares_.begin(), std::move(spare));
    return std::unexpected(ok.error());
  }
  const auto to_write = [&] { return files_.open(path, env::Files::Open::read_write_direct); };
  if (CONCLAVE_PLANT(directory_not_synced)) return to_write();
  if (auto ok = files_.sync_directory(directory_); !ok) return std::unexpected(ok.error());
  return to_write();
}

Result<> SegmentPool::recycle(uint64_t number) {
  const std::string path = path_of(number);
  auto file = files_.open(path, env::Files::Open::read_only);
  if (!file && is_gone(file.error())) return sync_names();
  if (!file) return std::unexpected(file.error());
  const auto size = (*file)->size();
  if (!size) return std::unexpected(size.error());
  const Spare spare{new_spare_path(), *size};
  auto gone = files_.rename(path, spare.path);
  if (gone) spares_.push_back(spare);
  if (!gone && gone.error().kind == ErrorKind::no_space) gone = files_.remove(path);
  return gone ? sync_names() : gone;
}

Result<> SegmentPool::remove_surplus(size_t in_use) {
  if (spares_.size() <= std::max(spares_max_, in_use)) return {};
  if (auto ok = files_.remove(spares_.back().path); !ok && !is_gone(ok.error())) return ok;
  spares_.pop_back();
  return sync_names();
}

Result<> SegmentPool::shrink_spares(uint64_t bytes) {
  for (; spares_.size() > 1; spares_.pop_back()) {
    if (auto ok = files_.remove(spares_.back().path); !ok && !is_gone(ok.error())) return ok;
  }
  if (spares_.empty() || spares_.front().size <= bytes) return {};
  const auto file = files_.open(spares_.front().path, env::Files::Open::read_write);
  if (file && (*file)->resize(bytes)) spares_.front().size = bytes;  // Otherwise reserve() deals with the file.
  return {};
}

Result<bool> SegmentPool::prepare_step(uint64_t bytes) {
  if (!spares_.empty()) return true;
  if (!growing_) {
    growing_spare_ = {new_spare_path(), 0};
    auto created = files_.open(growing_spare_.path, env::Files::Open::create_or_truncate);
    if (!created) return std::unexpected(created.error());
    growing_ = std::move(*created);
  }
  const uint64_t size = std::min(bytes, growing_spare_.size + kPrepareStepBytes);
  auto ok = check_space(growing_spare_, bytes);
  if (ok) ok = growing_->resize(size);
  if (ok) ok = growing_->sync();
  if (!ok) {
    discard(growing_spare_.path, std::move(growing_));
    return std::unexpected(ok.error());
  }
  growing_spare_.size = size;
  if (size < bytes) return false;
  growing_.reset();
  spares_.push_back(growing_spare_);
  return true;
}

}  // namespace conclave::storage
