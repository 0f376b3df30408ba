// The worker's part of the journal: the file being written and the pool of segments. Every method blocks. After the
// first error that is not temporary all later calls fail, so that work queued after a failure writes nothing (B36).
//
// On the journal's worker, or before the loop starts.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/faults.h"
#include "env/files.h"
#include "storage/segments/journal_format.h"
#include "storage/segments/segment_pool.h"

namespace conclave::storage {

class JournalDisk {
 public:
  JournalDisk(env::Files& files, const env::Clock& clock, env::Faults& faults, std::string directory, size_t spares_max)
      : files_(files), clock_(clock), faults_(faults), pool_(files, std::move(directory), spares_max) {}

  SegmentPool& pool() { return pool_; }

  // From now on, a lack of space, of file descriptors or of a directory is temporary.
  void tolerate_shortages() { tolerates_shortages_ = true; }
  // Any thread.
  static bool is_shortage(const Error& error) {
    return error.kind == ErrorKind::no_space || error.kind == ErrorKind::limit || error.kind == ErrorKind::not_found;
  }

  struct Write {
    std::optional<SegmentHeader> new_segment;  // begin this segment with the batch
    uint64_t segment_bytes = 0;                // size of the new segment
    uint64_t offset = 0;
    BytesView batch;
  };
  // Writes one batch and makes it durable. Returns how long that took.
  //
  // A new segment gets its header after its first batch is durable. A segment with a header therefore always begins
  // with a whole batch, and what it says about older segments (SegmentHeader::first_sequence) may be relied on.
  //
  // After an error the file is never written or synced again. The next write must begin a segment with a new number.
  Result<Duration> write(const Write& write);
  // Runs work on another file of the journal's directory.
  Result<> run(const std::function<Result<>()>& work) { return unless_failed(work); }

  // As those of SegmentPool.
  Result<> recycle(uint64_t segment) {
    return unless_failed([&] { return pool_.recycle(segment); });
  }
  Result<> remove_surplus(size_t in_use) {
    return unless_failed([&] { return pool_.remove_surplus(in_use); });
  }
  Result<> shrink_spares(uint64_t bytes) {
    return unless_failed([&] { return pool_.shrink_spares(bytes); });
  }
  Result<> reserve(uint64_t bytes);
  // As SegmentPool::prepare_step. Its failure is not one of the journal: no record was at stake.
  Result<bool> prepare_step(uint64_t bytes);
  // Cuts a segment that is no longer written.
  Result<> cut(uint64_t segment, uint64_t size);
  Result<> sync_segment(uint64_t segment);

 private:
  template <class Work>
  auto unless_failed(const Work& work) -> decltype(work()) {
    if (failure_) return std::unexpected(*failure_);
    auto done = work();
    if (!done && !(tolerates_shortages_ && is_shortage(done.error()))) failure_ = done.error();
    return done;
  }
  Result<> remove_abandoned();
  Result<Duration> write_and_sync(const Write& write);
  Result<> write_and_sync_at(uint64_t offset, BytesView bytes);

  env::Files& files_;
  const env::Clock& clock_;
  env::Faults& faults_;
  SegmentPool pool_;
  std::unique_ptr<env::File> file_;
  std::string path_;
  std::string abandoned_;  // the path of a new segment whose first write has failed
  bool tolerates_shortages_ = false;
  std::optional<Error> failure_;
};

}  // namespace conclave::storage
