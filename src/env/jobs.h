// Work that is too long for one turn of the event loop. A job does a slice of it and yields, so that heartbeats and
// small requests are served in between. Loop thread only.
//
// Invariants:
//   J1  The jobs of a lane share that lane's slices of each turn, in round-robin order, however many there are.
//   J2  Requests that try to finish without yielding share four more slices. When those are spent, each request gets
//       only enough to read a few items.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "base/work/budget.h"
#include "env/executor.h"

namespace conclave::env {

enum class Progress : uint8_t {
  done,     // the job sleeps until it is woken
  more,     // the budget is spent
  blocked,  // it waits, for example for a client to read, and is polled at intervals that grow from 1 to 100 ms
};

inline Progress done_if(bool is_done) {
  return is_done ? Progress::done : Progress::more;
}

// Each lane has its own share of a turn, so that none starves another. They run in this order.
enum class Lane : uint8_t {
  leases,      // keep-alives, which must not wait behind requests: one slice
  applying,    // committed transactions: four slices
  evaluating,  // requests at the master: three slices
  events,      // watch events, whose backlog grows with each write: four slices
  background,  // everything else: one slice
};

// Destroying a job cancels it. Its own step may do that.
class Job {
 public:
  // It may also be called when there is nothing to do.
  using Step = std::move_only_function<Progress(Budget&)>;

  // `name` is a literal that operators see in reports of stalls. The job sleeps at first.
  Job(Executor& executor, std::string_view name, Step step, Lane lane = Lane::background);
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;

  // Queues the job behind the others.
  void wake();
  // Runs the first step before it returns (J2), and the others later. REQUIRES: not called from the job's own step.
  void run_now();

 private:
  friend class Jobs;
  struct State;

  Jobs& jobs_;
  const std::shared_ptr<State> state_;
};

class Jobs {
 public:
  static constexpr Duration kSlice = Duration::micros(500);

  explicit Jobs(Executor& executor) : executor_(executor) {}

  // Tests and simulations use short slices, so that work on a small state yields too.
  void set_slice(Duration slice) { slice_ = slice.us * 1000; }

  // Returns `work(Budget&)`, called with a request's share of this turn (J2).
  template <class Work>
  auto within_turn(Work work) {
    return spend(&spent_by_requests_, std::min(slice_ / 2, std::max(4 * slice_ - spent_by_requests_, kRequestMin)),
                 work);
  }
  // Returns `work(Budget&)`, called with what the lane has left of this turn, which may be nothing. It is for work that
  // usually needs no job, and wakes one if it does.
  template <class Work>
  auto within_lane(Lane lane, Work work) {
    return spend(&spent_[std::to_underlying(lane)], left_in(lane), work);
  }
  // Counts work that is done without a budget at hand, for example by an observer of a transaction. It is taken from
  // the budget that is in use, if there is one.
  void charge(size_t nanoseconds) {
    current_ != nullptr ? current_->spend(nanoseconds) : executor_.on_work(static_cast<int64_t>(nanoseconds));
  }
  // For work of a lane that is spread over too many calls to pass a budget along.
  int64_t left_in(Lane lane) const {
    return kSlices[std::to_underlying(lane)] * slice_ - spent_[std::to_underlying(lane)];
  }
  void charge(Lane lane, int64_t nanoseconds) {
    spent_[std::to_underlying(lane)] += nanoseconds;
    executor_.on_work(nanoseconds);
  }
  int64_t slice() const { return slice_; }

 private:
  friend class Executor;
  friend class Job;
  using State = std::shared_ptr<Job::State>;
  static constexpr int64_t kRequestMin = 2000;
  static constexpr std::array<int64_t, 5> kSlices = {1, 4, 3, 4, 1};  // by lane

  template <class Work>
  auto spend(int64_t* spent, int64_t granted, Work& work) {
    Budget budget(granted);
    Budget* const outer = std::exchange(current_, &budget);
    auto result = work(budget);
    current_ = outer;
    *spent += granted - budget.left();
    executor_.on_work(granted - budget.left());
    return result;
  }
  void renew() {
    spent_ = {};
    spent_by_requests_ = 0;
  }
  void enqueue(const State& job);
  void settle(const State& job, Progress progress, bool has_worked);
  void post_turn();
  void run(Lane lane);

  Executor& executor_;
  int64_t slice_ = kSlice.us * 1000;
  // In this turn.
  std::array<int64_t, kSlices.size()> spent_{};
  int64_t spent_by_requests_ = 0;
  Budget* current_ = nullptr;
  std::array<std::deque<std::weak_ptr<Job::State>>, kSlices.size()> queues_;
  bool is_posted_ = false;
};

}  // namespace conclave::env
