// How fast a peer far behind is sent what it lacks of what is committed: twice as fast as the cell commits, or 512
// slots a tick if that is more. All at once it would hold up the clients of a cell that does without this peer. If the
// cell commits nothing for a while, perhaps for want of it, there is no bound. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "base/ids.h"
#include "consensus/api/state_fold.h"

namespace conclave::consensus {

class Pace {
 public:
  // Every tick, with how much of the log is committed, and what the peer is sent next.
  void tick(Index committed, Index next) {
    const auto news = static_cast<int64_t>(committed_ == Index() ? 0 : committed - committed_);
    committed_ = committed;
    idle_ticks_ = news == 0 ? idle_ticks_ + 1 : 0;
    speed_ += (news * kSpeedUnit - speed_) / 8;
    const auto twice_as_fast = static_cast<uint64_t>(2 * speed_ / kSpeedUnit);
    until_.reset();
    if (idle_ticks_ < kIdleTicks) until_ = next + std::max(slots_a_tick_, twice_as_fast);
  }
  // A slot may hold a whole batch of writes, so long slots count for several.
  void sent(uint64_t slots, uint64_t bytes) {
    if (slots > 0) slots_a_tick_ = std::clamp(kBytesPerTick * slots / (bytes + 1), kSlotsATick / 32, kSlotsATick);
  }
  uint64_t slots_a_tick() const { return slots_a_tick_; }
  // How many slots from `next` on may be sent before the next tick, if `slots` are free in the window.
  size_t bound(Index next, size_t slots) const {
    if (!until_ || !far_behind(next)) return slots;
    return std::min(slots, *until_ - std::min(next, *until_));
  }
  void fold(StateFold& fold, Index next) const {
    if (far_behind(next)) fold.add(committed_, until_.value_or(Index()), speed_, idle_ticks_);
  }

 private:
  static constexpr uint64_t kFarBehind = 512;   // slots
  static constexpr uint64_t kSlotsATick = 512;  // at least, if they are short
  static constexpr uint64_t kBytesPerTick = 1 << 20;
  static constexpr int kIdleTicks = 10;      // that many without a commit: nobody is at work
  static constexpr int64_t kSpeedUnit = 16;  // of speed_, in slots a tick

  bool far_behind(Index next) const { return next + kFarBehind < committed_; }

  uint64_t slots_a_tick_ = kSlotsATick;
  Index committed_;             // at the last tick
  int64_t speed_ = 0;           // at which the cell commits, on average
  int idle_ticks_ = 0;          // since the last commit
  std::optional<Index> until_;  // one far behind is sent no more before the next tick
};

}  // namespace conclave::consensus
