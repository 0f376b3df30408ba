// Decides whether a follower is so far behind its cell that a client would have to wait for it. Pure.
//
// It measures in rounds: how long does the replica take to apply what was committed when the round began? A replica
// counts as behind until one round is short, and again when one is long.
#pragma once

#include <optional>

#include "base/ids.h"
#include "base/time.h"

namespace conclave::replica {

class CatchUp {
 public:
  static constexpr Duration kShortRound = Duration::seconds(1);
  static constexpr Duration kLongRound = Duration::seconds(3);

  void sample(Index applied, Index committed, Duration elapsed) {
    round_ = round_ + elapsed;
    if (goal_ && round_ >= kLongRound) is_behind_ = true;
    if (goal_ && applied < *goal_) return;
    if (applied >= committed || (goal_ && round_ <= kShortRound)) is_behind_ = false;
    goal_ = committed;
    round_ = Duration{0};
  }

  // The replica may have missed any number of entries.
  void restart() { *this = CatchUp(); }

  bool is_behind(Index applied, Index committed) const { return is_behind_ && applied < committed; }

 private:
  std::optional<Index> goal_;
  Duration round_{0};
  bool is_behind_ = true;
};

}  // namespace conclave::replica
