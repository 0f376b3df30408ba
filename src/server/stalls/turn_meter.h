// Measures the turns of the event loop, and reports those that take so long that clients or peers notice. Loop thread
// only.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "env/clock.h"
#include "os/loop.h"
#include "server/past/stall.h"
#include "server/stalls/longest_turn.h"

namespace conclave::server {

class TurnMeter final : public os::TurnObserver {
 public:
  static constexpr Duration kStall = Duration::millis(25);
  static constexpr Duration kCpuMax = Duration::millis(10);  // what a turn should take at most
  // The upper bounds of the histogram's buckets. One more bucket has the longer turns.
  static constexpr std::array<int64_t, 8> kBoundsMs = {1, 2, 5, 10, 25, 100, 250, 1000};

  struct Totals {
    std::array<uint64_t, kBoundsMs.size() + 1> turns{};
    Duration time{0};
    uint64_t stalls = 0;
    Duration overrun{0};  // the CPU time that turns took beyond kCpuMax
  };

  // `cpu_time` is that of the loop's thread.
  TurnMeter(const env::Clock& clock, std::function<Duration()> cpu_time, std::function<void(const Stall&)> on_stall)
      : clock_(clock), cpu_time_(std::move(cpu_time)), on_stall_(std::move(on_stall)) {}

  const Totals& totals() const { return totals_; }
  // The CPU time of a turn may include that of the short turns before it, up to about a millisecond.
  LongestTurn::Turn longest_of_second() const { return of_second_.get(); }
  LongestTurn::Turn longest_of_minute() const { return of_minute_.get(); }

  void on_turn_begins() override;
  void on_activity_ends(std::string_view name) override;
  void on_turn_ends() override;

 private:
  const env::Clock& clock_;
  const std::function<Duration()> cpu_time_;
  const std::function<void(const Stall&)> on_stall_;
  Totals totals_;
  LongestTurn of_second_{Duration::seconds(1)};
  LongestTurn of_minute_{Duration::seconds(60)};
  Instant began_ = clock_.now();
  Instant last_switch_ = began_;
  std::vector<std::pair<std::string_view, Duration>> activities_;  // of this turn
  // Reading the CPU time is a system call, so it is done only after each millisecond of work.
  Duration cpu_ = cpu_time_();
  Duration time_at_cpu_{0};
};

}  // namespace conclave::server
