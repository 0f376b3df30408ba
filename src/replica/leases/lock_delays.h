// The lock-delays at the master: which holders were lost, and until when their locks stay unavailable (CH-39). The end
// of a delay is a fact in the log, made by the caller. A new master starts each delay again (ADR 11). Pure.
#pragma once

#include <cstdint>
#include <set>
#include <utility>
#include <vector>

#include "base/time.h"
#include "base/work/discarded.h"
#include "state/lock/lock_table.h"

namespace conclave::replica {

class LockDelays {
 public:
  static constexpr size_t kEndedAtOnceMax = 100;

  void clear(Discarded& discarded) { discarded.take(ends_); }
  void begin(state::LockClaim lost, int64_t delay_ms, Instant now) {
    ends_.emplace(now + Duration::millis(delay_ms), std::move(lost));
  }
  // Those that are over, each given once, in the order of their ends.
  std::vector<state::LockClaim> over(Instant now) {
    std::vector<state::LockClaim> out;
    while (out.size() < kEndedAtOnceMax && !ends_.empty() && ends_.begin()->first <= now) {
      out.push_back(std::move(ends_.extract(ends_.begin()).value().second));
    }
    return out;
  }
  size_t size() const { return ends_.size(); }

 private:
  std::set<std::pair<Instant, state::LockClaim>> ends_;
};

}  // namespace conclave::replica
