#include "server/stalls/turn_meter.h"

#include <algorithm>

namespace conclave::server {

void TurnMeter::on_turn_begins() {
  began_ = last_switch_ = clock_.now();
  activities_.clear();
}

void TurnMeter::on_activity_ends(std::string_view name) {
  const Instant now = clock_.now();
  const Duration time = now - std::exchange(last_switch_, now);
  if (time == Duration{0}) return;
  const auto known = std::ranges::find_if(activities_, [name](const auto& one) { return one.first == name; });
  if (known == activities_.end()) {
    activities_.emplace_back(name, time);
  } else {
    known->second = known->second + time;
  }
}

void TurnMeter::on_turn_ends() {
  const Duration time = last_switch_ - began_;
  size_t bucket = 0;
  while (bucket < kBoundsMs.size() && time > Duration::millis(kBoundsMs[bucket])) ++bucket;
  ++totals_.turns[bucket];
  totals_.time = totals_.time + time;
  of_second_.advance(last_switch_);
  of_minute_.advance(last_switch_);
  if (activities_.empty() || totals_.time - time_at_cpu_ < Duration::millis(1)) return;
  time_at_cpu_ = totals_.time;
  const Duration cpu_before = std::exchange(cpu_, cpu_time_());
  const auto longest = std::ranges::max_element(activities_, {}, [](const auto& one) { return one.second; });
  const LongestTurn::Turn turn{.cpu = std::min(cpu_ - cpu_before, time), .job = longest->first};
  of_second_.add(turn);
  of_minute_.add(turn);
  if (turn.cpu > kCpuMax) totals_.overrun = totals_.overrun + (turn.cpu - kCpuMax);
  if (time <= kStall) return;
  ++totals_.stalls;
  on_stall_({.at_ms = clock_.wall_ms(), .time = time, .cpu = turn.cpu, .job = turn.job});
}

}  // namespace conclave::server
