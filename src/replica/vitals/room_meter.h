// Measures a replica's room in one directory, which is the free space plus the size of its own files, and keeps the
// reserve there (storage/reserve.h). Pure: the caller carries out each request on a worker.
//
// A quota shows only when an allocation fails. A trial allocation then measures it, and is repeated at growing
// intervals for as long as the replica needs more room.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/time.h"
#include "storage/reserve.h"

namespace conclave::replica {

class RoomMeter {
 public:
  // `bytes_max` is the configured limit, or 0.
  explicit RoomMeter(uint64_t bytes_max) : bytes_max_(bytes_max == 0 ? UINT64_MAX : bytes_max) {}

  void note_failed_allocation() { has_failed_ = true; }
  // `is_short`: the replica would use more room if it had it.
  storage::ReserveRequest request(uint64_t own_bytes, uint64_t reserve_bytes_max, bool is_short, Instant now);
  void take(const storage::ReserveRequest& request, const storage::FreeSpace& space, uint64_t own_bytes, Instant now);

  // The larger of the last two measurements counts, because the space of a deleted file is freed gradually.
  uint64_t room() const { return std::min(std::max(room_, room_before_), limit()); }
  // Returns the setting or the quota, whichever is lower.
  uint64_t limit() const { return std::min(bytes_max_, quota_.value_or(UINT64_MAX)); }
  uint64_t free_bytes() const { return free_bytes_; }

 private:
  const uint64_t bytes_max_;
  uint64_t room_ = 0, room_before_ = 0;
  uint64_t free_bytes_ = 0;
  std::optional<uint64_t> quota_;
  bool has_failed_ = false;  // An allocation has failed since the last trial.
  Duration pause_{0};
  Instant next_trial_{0};
};

}  // namespace conclave::replica
