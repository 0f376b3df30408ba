#include "flow/timers.h"

namespace conclave::flow {

void Timers::restart(const State& state) {
  see_wall_clock(state.time_ms - now_ms_);  // the wall clock may have been set back while the process was down
  deadlines_.clear();
  newest_ = 0;
  add_new(state);
}

void Timers::add_new(const State& state) {
  for (auto alarm = state.alarms.upper_bound(newest_); alarm != state.alarms.end(); ++alarm) {
    deadlines_.emplace(alarm->second.due_ms - ahead_ms_, alarm->first);
  }
  newest_ = state.alarms_set;
}

std::optional<int64_t> Timers::next_ms() const {
  return deadlines_.empty() ? std::nullopt : std::optional(deadlines_.begin()->first);
}

bool Timers::is_due(uint64_t newest) const {
  return !deadlines_.empty() && deadlines_.begin()->first <= now_ms_ && deadlines_.begin()->second <= newest;
}

}  // namespace conclave::flow
