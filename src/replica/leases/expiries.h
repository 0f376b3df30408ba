// The master's timers for things that expire unless their client keeps them alive: sessions, and etcd leases. Pure.
//
// Every heartbeat postpones the deadline. Only a new timeout or shorten() brings it forward. The expiry itself is a
// fact in the log, which the caller proposes. A new master starts every timer again, and no time passes while the
// master's process is stopped (B48), because no client could send a heartbeat meanwhile.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "base/assert.h"
#include "base/time.h"
#include "base/work/budget.h"

namespace conclave::replica {

template <class Id>
class Expiries {
 public:
  static constexpr size_t kChecksMax = 1000;

  // `slack` is added to each timeout. It is the time that a heartbeat may take to reach the master.
  explicit Expiries(Duration slack) : slack_(slack) {}

  void clear() {
    timers_.clear();
    due_.clear();
    last_check_ = {INT64_MIN};
  }

  // Removes some timers, and returns true when none is left.
  bool clear_some(Budget& budget) {
    for (; !timers_.empty() && !budget.is_spent(); budget.spend(cost::kUpdate)) remove(timers_.begin()->first);
    return timers_.empty();
  }

  // With `ignores_requests`, note_request() has no effect: a client that ignores the invalidations of its cache must
  // not keep its session by sending requests (CH-69). REQUIRES: `id` has no timer.
  void add(Id id, int64_t timeout_ms, Instant now, bool ignores_requests = false) {
    const Duration timeout = Duration::millis(timeout_ms) + slack_;
    const Instant deadline = now - gaps_ + timeout;
    const bool is_new = timers_.try_emplace(id, Timer{timeout, deadline, deadline, ignores_requests}).second;
    CONCLAVE_ASSERT(is_new);
    due_.insert({deadline, id});
    if (last_check_.us == INT64_MIN) last_check_ = now;
  }

  // Brings the deadline forward, until the next heartbeat. REQUIRES: `id` has a timer.
  void shorten(Id id, Instant deadline) {
    Timer& timer = timers_.at(id);
    timer.deadline = std::min(timer.deadline, deadline - gaps_);
    reschedule(id, timer);
  }

  void remove(Id id) {
    if (const auto timer = timers_.extract(id)) due_.erase(Due{timer.mapped().due, id});
  }

  // Restarts the timer, if there is one, with another timeout.
  void renegotiate(Id id, int64_t timeout_ms, Instant now) {
    const auto found = timers_.find(id);
    if (found == timers_.end()) return;
    Timer& timer = found->second;
    timer.timeout = Duration::millis(timeout_ms) + slack_;
    timer.deadline = now - gaps_ + timer.timeout;
    if (timer.deadline < timer.due) reschedule(id, timer);
  }

  // Records a heartbeat. Returns false if there is no timer, which is also the case once expire() has returned `id`.
  bool touch(Id id, Instant now) {
    const auto timer = timers_.find(id);
    if (timer == timers_.end()) return false;
    postpone(timer->second, now);
    return true;
  }

  // Treats a request of the client as a heartbeat.
  void note_request(Id id, Instant now) {
    const auto timer = timers_.find(id);
    if (timer != timers_.end() && !timer->second.ignores_requests) postpone(timer->second, now);
  }

  // Removes and returns those past their deadline, earliest first. One call looks at kChecksMax timers at most. Call it
  // regularly: a gap of more than `gap_max` between two calls is taken for a stop of the process.
  std::vector<Id> expire(Instant now, Duration gap_max = Duration::millis(500)) {
    if (!timers_.empty() && now - last_check_ > gap_max) gaps_ = gaps_ + (now - last_check_);
    last_check_ = now;

    std::vector<Id> expired;
    for (size_t checks = 0; checks < kChecksMax && !due_.empty() && due_.begin()->time <= now - gaps_; ++checks) {
      const Id id = due_.begin()->id;
      if (Timer& timer = timers_.at(id); timer.deadline > now - gaps_) {
        reschedule(id, timer);
      } else {
        expired.push_back(id);
        remove(id);
      }
    }
    return expired;
  }

  // Returns nothing if there is no timer.
  std::optional<Instant> deadline(Id id) const {
    const auto timer = timers_.find(id);
    return timer == timers_.end() ? std::nullopt : std::optional(timer->second.deadline + gaps_);
  }

  size_t size() const { return timers_.size(); }

 private:
  struct Timer {
    Duration timeout;
    Instant deadline;
    Instant due;  // Its position in due_, which is at or before the deadline.
    bool ignores_requests;
  };
  struct Due {
    Instant time;
    Id id;
    friend auto operator<=>(const Due&, const Due&) = default;
  };

  void postpone(Timer& timer, Instant now) { timer.deadline = std::max(timer.deadline, now - gaps_ + timer.timeout); }

  void reschedule(Id id, Timer& timer) {
    due_.erase(Due{timer.due, id});
    timer.due = timer.deadline;
    due_.insert({timer.due, id});
  }

  Duration slack_;
  // These are trees because a large hash table or heap stalls the loop when it grows.
  absl::btree_map<Id, Timer> timers_;
  absl::btree_set<Due> due_;
  Duration gaps_{0};  // The times in timers_ and due_ are earlier than the clock's by this sum of all gaps.
  Instant last_check_{INT64_MIN};
};

}  // namespace conclave::replica
