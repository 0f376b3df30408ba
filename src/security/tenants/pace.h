// A limit per second, kept as the time until which it is used up (the generic cell rate algorithm). What is not used is
// saved for up to a second. Pure.
#pragma once

#include <cstdint>
#include <limits>

#include "base/time.h"

namespace conclave::tenants {

class Pace {
 public:
  static constexpr uint64_t kPerSecondMax = 1'000'000'000'000;

  // 0: no limit. REQUIRES: at most kPerSecondMax.
  explicit Pace(uint64_t per_second = 0) : per_second_(per_second) {}

  // Uses `amount`, which may be more than a second's. Returns when all that was used before it is paid for.
  Instant use(uint64_t amount, Instant now);
  // Returns the time in which the limit allows `amount`; 0 without a limit.
  Duration time_for(uint64_t amount) const;
  // Returns when the next use() would be given its turn, or an earlier time if that is now.
  Instant used_until() const { return used_until_; }
  uint64_t per_second() const { return per_second_; }

 private:
  uint64_t per_second_;
  Instant used_until_{std::numeric_limits<int64_t>::min()};
  uint64_t remainder_ = 0;  // less than a microsecond, in millionths of the amount
};

}  // namespace conclave::tenants
