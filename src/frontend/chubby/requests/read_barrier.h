// Read barriers for answers without a log entry: they confirm that this was still the master after the request. All
// requests of one turn of the loop share one, and continue in slices when it holds. Loop thread only.
#pragma once

#include <deque>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/alive.h"
#include "env/clock.h"
#include "env/jobs.h"
#include "replica/replica_port.h"

namespace conclave::frontend::chubby {

class ReadBarrier {
 public:
  // Called when it holds, with the time at which it was asked for: no other master began before that. It
  // charges its work to the budget.
  using Confirmed = std::move_only_function<void(Instant asked, Budget& budget)>;

  ReadBarrier(const env::Clock& clock, env::Executor& executor, replica::ReplicaPort& replica, std::string_view job,
              env::Lane lane)
      : clock_(clock),
        executor_(executor),
        replica_(replica),
        job_(executor, job, [this](Budget& budget) { return run(budget); }, lane) {}

  // Never called from inside; not at all if *this dies before.
  void after(Confirmed then) {
    waiting_.push_back(std::move(then));
    if (std::exchange(posted_, true)) return;
    executor_.post(alive_.guard([this] { ask(); }));
  }

 private:
  static constexpr Duration kRetry = Duration::millis(20);

  struct Batch {
    Instant asked;
    std::vector<Confirmed> waiting;
    size_t next = 0;
  };

  env::Progress run(Budget& budget) {
    const auto life = alive_.watch();
    for (; !confirmed_.empty() && !budget.is_spent(); budget.spend(cost::kUpdate)) {
      Batch& batch = confirmed_.front();
      const Instant asked = batch.asked;
      Confirmed then = std::move(batch.waiting[batch.next]);
      if (++batch.next == batch.waiting.size()) confirmed_.pop_front();
      then(asked, budget);
      if (life.expired()) return env::Progress::done;
    }
    return env::done_if(confirmed_.empty());
  }

  void ask() {
    posted_ = false;
    const Instant asked = clock_.now();
    replica_.sync(alive_.guard([this, asked, batch = std::exchange(waiting_, {})](const replica::Reply& reply) mutable {
      if (reply.outcome.code == state::Code::ok) {
        confirmed_.push_back({.asked = asked, .waiting = std::move(batch)});
        return job_.run_now();
      }
      // Not known. If we are master no more, we are about to be destroyed; otherwise ask again.
      waiting_.insert(waiting_.end(), std::make_move_iterator(batch.begin()), std::make_move_iterator(batch.end()));
      if (std::exchange(posted_, true)) return;
      executor_.schedule(kRetry, alive_.guard([this] { ask(); }));
    }));
  }

  const env::Clock& clock_;
  env::Executor& executor_;
  replica::ReplicaPort& replica_;
  std::vector<Confirmed> waiting_;
  std::deque<Batch> confirmed_;
  bool posted_ = false;
  env::Job job_;
  Alive alive_;
};

}  // namespace conclave::frontend::chubby
