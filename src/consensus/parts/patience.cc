#include "consensus/parts/patience.h"

#include "base/plant.h"

namespace conclave::consensus {

Duration Patience::get() const {
  if (CONCLAVE_PLANT(delays_not_learnt)) return Duration{0};
  const Duration longest = std::min(std::max(before_, lately_), max_);
  return std::min(tick_ * (longest.us / tick_.us) * kRoom, max_);
}

Duration Patience::passes(Instant now, bool is_tick) {
  if (max_ == Duration{0}) return Duration{0};
  if (now >= turn_at_) {
    before_ = std::exchange(lately_, Duration{0});
    turn_at_ = now + kSpan;
  }
  if (!listens() || ticked_at_.us == INT64_MIN / 2) ticked_at_ = now;
  const Duration stood_still = std::max(now - ticked_at_ - tick_ * 2 - told_, Duration{0});
  told_ = told_ + stood_still;
  if (told_ > timeout_) resumed_at_ = now;
  if (told_ > kRoomMax) timed_write_ = 0;
  if (is_tick) {
    paused(now - ticked_at_ - tick_);
    ticked_at_ = now;
    told_ = Duration{0};
  }
  return stood_still;
}

void Patience::deposed(Instant now) {
  if (now >= resumed_at_ + timeout_) return;
  before_ = lately_ = told_ = Duration{0};
  ticked_at_ = now;
  timed_write_ = 0;
}

void Patience::fold(StateFold& fold) const {
  if (max_ == Duration{0}) return;
  fold.add(before_.us, lately_.us, told_.us, timed_write_ != 0);
  fold.remaining(turn_at_);
  fold.remaining(resumed_at_ + timeout_);
  fold.elapsed(ticked_at_);
  fold.elapsed(heard_);
  if (timed_write_ != 0) fold.elapsed(written_from_);
}

}  // namespace conclave::consensus
