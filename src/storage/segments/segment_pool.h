// Manages the segment files of a journal: creates, keeps ready, puts in place and recycles them. A spare is a file of
// full size that is durable under a spare name; putting it in place is a rename and a directory sync (B30), so that no
// record is ever written into a file whose name a crash could lose.
//
// Blocking; on the journal's worker, or before the loop starts.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "env/files.h"

namespace conclave::storage {

class SegmentPool {
 public:
  SegmentPool(env::Files& files, std::string directory, size_t spares_max)
      : files_(files), directory_(std::move(directory)), spares_max_(spares_max) {}

  // Takes over the spares in the directory, which is there.
  Result<> open();

  // Removes the spares found. For a journal that begins anew, whose numbers begin anew too: the batches of a former
  // life in such a file would pass for its own.
  Result<> discard_spares();

  // From now on a segment is allocated only if as much space stays free. Opening a journal copies its last batch, which
  // can be as large as a segment.
  void leave_space_to_reopen() { leaves_space_ = true; }

  // Assumes that no more than this is free, whatever the file system reports.
  void limit_free_bytes(uint64_t bytes) { free_bytes_max_ = bytes; }

  // Allocates the file for the next call of place(). It may be called again after an error.
  Result<> reserve(uint64_t bytes);
  // A file of this size, durable under the name of segment `number`. Its content is stale or zero.
  Result<std::unique_ptr<env::File>> place(uint64_t number, uint64_t bytes);

  // Makes the segment a spare, or deletes it if the disk has no space for the new name. Durable on return. It may be
  // called again after an error.
  Result<> recycle(uint64_t number);

  // Removes one spare if there are more than were to be kept ready, and more than there are segments in use. For each
  // segment that is begun: a snapshot has just released many, and most will be used again before the next one.
  Result<> remove_surplus(size_t in_use);

  // Leaves at most one spare, of at most this size.
  Result<> shrink_spares(uint64_t bytes);

  // Takes one short step towards a spare; true when there is one. Steps are short because appends wait behind them.
  Result<bool> prepare_step(uint64_t bytes);

  std::string path_of(uint64_t number) const;
  size_t spares() const { return spares_.size(); }
  uint64_t spare_bytes() const;
  // Returns a very large number if the file system does not report its free space.
  uint64_t free_bytes() const { return std::min(files_.free_bytes().value_or(INT64_MAX), free_bytes_max_); }

 private:
  struct Spare {
    std::string path;
    uint64_t size = 0;
  };
  std::string new_spare_path();
  Result<> sync_names();
  void discard(const std::string& path, std::unique_ptr<env::File> file);
  Result<> check_space(const Spare& spare, uint64_t bytes) const;

  env::Files& files_;
  const std::string directory_;
  const size_t spares_max_;
  std::vector<Spare> spares_;
  uint64_t next_spare_ = 1;
  std::unique_ptr<env::File> growing_;  // the spare being prepared
  Spare growing_spare_;
  std::optional<Spare> reserved_;  // by reserve()
  uint64_t free_bytes_max_ = INT64_MAX;
  bool leaves_space_ = false;
};

}  // namespace conclave::storage
