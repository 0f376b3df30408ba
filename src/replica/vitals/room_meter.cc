#include "replica/vitals/room_meter.h"

#include <utility>

#include "base/log.h"
#include "base/plant.h"

namespace conclave::replica {
namespace {

constexpr uint64_t kTrialBytesMin = 256 << 20;
constexpr Duration kTrialPauseMin = Duration::millis(500), kTrialPauseMax = Duration::seconds(20);

}  // namespace

storage::ReserveRequest RoomMeter::request(uint64_t own_bytes, uint64_t reserve_bytes_max, bool is_short, Instant now) {
  const uint64_t reserve = std::min(reserve_bytes_max, room() / 16);
  storage::ReserveRequest request{.bytes = free_bytes_ >= 4 * reserve ? reserve : 0};
  if (now >= next_trial_ && (std::exchange(has_failed_, false) || (quota_ && is_short))) {
    const uint64_t allowed = bytes_max_ - std::min(bytes_max_, own_bytes);
    request.trial_bytes = std::min(allowed, std::max({own_bytes, quota_.value_or(0), kTrialBytesMin}));
  }
  return request;
}

void RoomMeter::take(const storage::ReserveRequest& request, const storage::FreeSpace& space, uint64_t own_bytes,
                     Instant now) {
  if (space.quota_left && !CONCLAVE_PLANT(quota_not_measured)) {
    if (!std::exchange(quota_, own_bytes + *space.quota_left)) {
      log::warning("health", "the disk has less room than its free space suggests, probably because of a quota",
                   {{"bytes", *quota_}, {"help", "set storage.disk_bytes to the quota"}});
    }
    pause_ = std::clamp(pause_ * 2, kTrialPauseMin, kTrialPauseMax);
    next_trial_ = now + pause_;
  } else if (request.trial_bytes > 0) {
    quota_.reset();
    pause_ = Duration{0};
  }
  room_before_ = std::exchange(room_, own_bytes + space.bytes);
  free_bytes_ = std::min(space.bytes, limit() - std::min(limit(), own_bytes));
}

}  // namespace conclave::replica
