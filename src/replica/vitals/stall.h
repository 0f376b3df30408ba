// Measures for how long pending work has made no progress. It adds up the time between samples instead of reading a
// clock, so that the caller can leave out a pause of the whole process. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/time.h"

namespace conclave::replica {

class Stall {
 public:
  // `progress` is any number that changes when the work advances.
  void sample(bool is_pending, uint64_t progress, Duration elapsed) {
    if (std::exchange(progress_, progress) != progress) {
      last_ = std::exchange(current_, Duration{0});
    } else {
      current_ = is_pending ? current_ + elapsed : Duration{0};
    }
  }

  Duration current() const { return current_; }
  // Returns the duration of the last step, or of the current one if that has already taken longer.
  Duration recent() const { return std::max(last_, current_); }

 private:
  uint64_t progress_ = 0;
  Duration current_{0};
  Duration last_{0};
};

}  // namespace conclave::replica
