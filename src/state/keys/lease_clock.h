// The time of leases, which only the master keeps. The planner tells it what it decides, and asks it what is left.
#pragma once

#include <cstdint>

namespace conclave::keys {

class LeaseClock {
 public:
  virtual ~LeaseClock() = default;
  virtual void granted(int64_t lease, int64_t ttl_seconds) = 0;
  virtual void ended(int64_t lease) = 0;
  // The lease has its whole time from now. False: it has expired, and its end is about to be proposed.
  virtual bool renew(int64_t lease) = 0;
  // Whole seconds; negative: it has expired.
  virtual int64_t seconds_left(int64_t lease) const = 0;
};

}  // namespace conclave::keys
