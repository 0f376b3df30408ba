// Schedules handshakes: one costs as much time as hundreds of requests, and when many clients reconnect at once, the
// loop must still serve the others. It does one step per turn of the loop; the others wait in order. Handshakes in
// progress go first: otherwise many clients would start one, wait behind each other for the next step, time out, and
// start again.
//
// A handshake costs the client as much as the server, but a client that never completes one pays nothing. So the time
// spent on incomplete handshakes is a debt, which is cancelled when they complete. Beyond kDebtMax, handshakes get a
// tenth of the time until the debt is paid off, and the newest goes first: in a flood of incomplete handshakes the
// clients of the oldest ones have probably gone. Loop thread only.
#pragma once

#include <algorithm>
#include <deque>
#include <utility>

#include "base/alive.h"
#include "base/task.h"
#include "env/clock.h"
#include "env/executor.h"

namespace conclave::tls {

class Turnstile {
 public:
  // The time of hundreds of handshakes with the slowest curve.
  static constexpr Duration kDebtMax = Duration::millis(500);
  static constexpr int64_t kShare = 10;
  // A step that seems to take longer includes a pause of the process, which is not work.
  static constexpr Duration kStepMax = Duration::millis(50);

  Turnstile(const env::Clock& clock, env::Executor& executor)
      : clock_(clock), executor_(executor), reckoned_(clock.now()) {}

  // True: go on now. False: wait() to be called.
  bool enter() {
    if (std::exchange(taken_, true)) return false;
    next_turn();
    return too_much() <= Duration{0};
  }
  // REQUIRES: enter() said no. `begun`: it is not the first step of this handshake.
  void wait(Task step, bool begun) { (begun ? begun_ : waiting_).push_back(std::move(step)); }

  // A step took so long ...
  void spend(Duration time) {
    reckon();
    debt_ = debt_ + time;
  }
  // ... and the handshake whose steps took so long together is complete.
  void give_back(Duration time) { debt_ = std::max(debt_ - time, Duration{0}); }

 private:
  void next_turn() {
    executor_.post(alive_.guard([this] { turn(/*rested=*/false); }));
  }

  void turn(bool rested) {
    std::deque<Task>& next = begun_.empty() ? waiting_ : begun_;
    taken_ = !next.empty();
    if (!taken_) return;
    if (const Duration over = too_much(); over > Duration{0}) {
      executor_.schedule(over * kShare, alive_.guard([this] { turn(/*rested=*/true); }));
      return;
    }
    next_turn();
    const bool last_first = rested && begun_.empty();
    Task step = std::exchange(last_first ? next.back() : next.front(), {});
    last_first ? next.pop_back() : next.pop_front();
    step();
  }

  Duration too_much() {
    reckon();
    return debt_ - kDebtMax;
  }

  void reckon() {
    const Instant now = clock_.now();
    debt_ = std::max(debt_ - (now - reckoned_) / kShare, Duration{0});
    reckoned_ = now;
  }

  const env::Clock& clock_;
  env::Executor& executor_;
  bool taken_ = false;  // this turn
  std::deque<Task> begun_, waiting_;
  Duration debt_{0};
  Instant reckoned_;  // when the debt was that
  Alive alive_;
};

}  // namespace conclave::tls
