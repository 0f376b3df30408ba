// A rate limit for a kind of log line that clients can cause at will. Not thread-safe.
//
//   if (const auto left_out = limit_.admit(now)) log::info(..., {{"left_out", *left_out}});
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "base/time.h"

namespace conclave::log {

class Limit {
 public:
  Limit() = default;
  explicit Limit(Duration interval) : interval_(interval) {}

  // Returns the number of lines that were suppressed since the last one, or nothing if this one is suppressed too.
  std::optional<uint64_t> admit(Instant now) {
    if (last_ && now - *last_ < interval_) {
      ++left_out_;
      return std::nullopt;
    }
    last_ = now;
    return std::exchange(left_out_, 0);
  }

 private:
  Duration interval_ = Duration::seconds(1);
  std::optional<Instant> last_;
  uint64_t left_out_ = 0;
};

}  // namespace conclave::log
