#include "security/tenants/pace.h"

#include <algorithm>

#include "base/plant.h"

namespace conclave::tenants {

constexpr uint64_t kMicrosPerSecond = 1'000'000;

Duration Pace::time_for(uint64_t amount) const {
  return Duration::micros(per_second_ == 0 ? 0 : static_cast<int64_t>(amount * kMicrosPerSecond / per_second_));
}

Instant Pace::use(uint64_t amount, Instant now) {
  if (per_second_ == 0) return now;
  constexpr Duration kSavedMax = Duration::seconds(1);
  const Instant begins = std::max(used_until_, now - kSavedMax);
  const uint64_t due = amount * kMicrosPerSecond + remainder_;
  const Instant from = CONCLAVE_PLANT(turns_given_twice) ? std::min(begins, now) : begins;
  used_until_ = from + Duration::micros(static_cast<int64_t>(due / per_second_));
  remainder_ = due % per_second_;
  return std::max(begins, now);
}

}  // namespace conclave::tenants
