// The two clocks of a process, and the deadlines of its alarms. Pure.
//
// Deadlines are on the monotonic clock, so setting the wall clock neither delays an alarm nor fires it early. The
// program sees "flow time": the wall clock, except that it keeps running instead of going back. Checkpoints store
// alarms in flow time, which is all that is known about them after a restart or a rollback.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "flow/state.h"

namespace conclave::flow {

class Timers {
 public:
  void advance(int64_t monotonic_ms) { now_ms_ = std::max(now_ms_, monotonic_ms); }
  // The wall clock reads `ahead_ms` more than the monotonic clock.
  void see_wall_clock(int64_t ahead_ms) { ahead_ms_ = std::max(ahead_ms_, ahead_ms); }
  int64_t now_ms() const { return now_ms_; }
  int64_t flow_time_ms() const { return now_ms_ + ahead_ms_; }

  // Replaces all deadlines with those of a state that was recovered or rolled back.
  void restart(const State& state);
  // Adds the alarms that the program has set since the last call.
  void add_new(const State& state);

  std::optional<int64_t> next_ms() const;
  // Removes the earliest alarm and returns its number. REQUIRES: there is one.
  uint64_t take_next() { return deadlines_.extract(deadlines_.begin()).value().second; }
  // Returns the number of the newest alarm.
  uint64_t newest() const { return newest_; }
  // Whether the earliest alarm has expired and is not newer than `newest`.
  bool is_due(uint64_t newest) const;

 private:
  int64_t now_ms_ = 0;
  int64_t ahead_ms_ = 0;
  std::set<std::pair<int64_t, uint64_t>> deadlines_;  // on the monotonic clock, each with the number of its alarm
  uint64_t newest_ = 0;
};

}  // namespace conclave::flow
