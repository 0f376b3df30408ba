// Work that is too long for one turn of the event loop. A job does a slice of it and yields, so that heartbeats and
// small requests are served in between. Loop thread only.
//
// Invariants:
//   J1  All jobs together get one slice in each turn, in round-robin order, however many there are. Urgent jobs
//       share eight more.
//   J2  Requests that try to finish without yielding share four more slices. When those are spent, each request gets
//       only enough to read a few items.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string_view>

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

// An urgent job has a backlog that grows while it waits, as that of watch events grows with each write.
enum class Urgency : uint8_t { normal, urgent };

// Destroying a job cancels it. Its own step may do that.
class Job {
 public:
  // It may also be called when there is nothing to do.
  using Step = std::move_only_function<Progress(Budget&)>;

  // `name` is a literal that operators see in reports of stalls. The job sleeps at first.
  Job(Executor& executor, std::string_view name, Step step, Urgency urgency = Urgency::normal);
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
    const int64_t granted = std::min(slice_ / 2, std::max(4 * slice_ - spent_by_requests_, kRequestMin));
    Budget budget(granted);
    auto result = work(budget);
    spent_by_requests_ += granted - budget.left();
    if (spent_by_requests_ > slice_) post_turn();
    return result;
  }

 private:
  friend class Job;
  using State = std::shared_ptr<Job::State>;
  using Queue = std::deque<std::weak_ptr<Job::State>>;
  static constexpr int64_t kRequestMin = 2000;

  void enqueue(const State& job);
  void settle(const State& job, Progress progress, bool has_worked);
  void post_turn();
  void run_turn();
  void run(Queue& queue, Budget budget);

  Executor& executor_;
  int64_t slice_ = kSlice.us * 1000;
  int64_t spent_by_requests_ = 0;  // since run_turn()
  Queue normal_;
  Queue urgent_;
  bool is_posted_ = false;
};

}  // namespace conclave::env
