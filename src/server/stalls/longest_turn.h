// The turn of the event loop that took the most CPU time within a sliding window.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

#include "base/time.h"

namespace conclave::server {

class LongestTurn {
 public:
  struct Turn {
    Duration cpu{0};
    std::string_view job = "none";  // a literal
  };

  // A turn is remembered for at least `window`, and for up to a quarter more.
  explicit LongestTurn(Duration window) : period_{window.us / kPeriods} {}

  // Called after every turn. The window moves by one period at most, so that a long stall does not push out the turns
  // before it while monitoring cannot read them.
  void advance(Instant now) {
    if (now < period_ends_) return;
    period_ends_ = now + period_;
    current_ = (current_ + 1) % periods_.size();
    periods_[current_] = {};
  }

  void add(const Turn& turn) {
    if (turn.cpu > periods_[current_].cpu) periods_[current_] = turn;
  }

  Turn get() const { return std::ranges::max(periods_, {}, &Turn::cpu); }

 private:
  static constexpr int kPeriods = 4;

  Duration period_;
  Instant period_ends_{0};
  std::array<Turn, kPeriods + 1> periods_;
  size_t current_ = 0;
};

}  // namespace conclave::server
