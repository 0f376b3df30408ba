// The loop: runs tasks and timers one at a time, on one thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "base/task.h"
#include "base/time.h"

namespace conclave::env {

using TimerId = uint64_t;  // 0 is never given out

class Jobs;
class Memory;

class Executor {
 public:
  virtual ~Executor() = default;
  // Runs `task` on the loop after the current task returns, in the order posted. Safe from any thread.
  virtual void post(Task task) = 0;
  // Runs `task` once, not before `delay` has passed. Loop thread only.
  virtual TimerId schedule(Duration delay, Task task) = 0;
  // Like schedule(), but the task never waits behind a backlog of other timers. It is for the few timers that keep the
  // cell together, such as the consensus tick, and it cannot be canceled.
  virtual void schedule_urgent(Duration delay, Task task) { schedule(delay, std::move(task)); }
  // After cancel returns, the task will not run; cancelling one that ran or is unknown does nothing. Loop thread only.
  virtual void cancel(TimerId timer) = 0;

  // The long-running work of this loop (env/jobs.h). Loop thread only.
  Jobs& jobs();
  // The account of the memory that this loop holds (env/memory.h). Loop thread only.
  Memory& memory();
  // Names what the loop does from now on, for reports of stalls, and returns the previous name. Use Activity.
  virtual std::string_view switch_activity(std::string_view /*name*/) { return {}; }
  // Is told the estimated cost of work that was just done. The simulator lets that much time pass.
  virtual void on_work(int64_t /*nanoseconds*/) {}

 protected:
  // Renews the budgets of jobs. Implementations call it at the start of each turn.
  void begin_turn();

 private:
  std::shared_ptr<Jobs> jobs_;
  std::shared_ptr<Memory> memory_;
};

// Names the work of the loop until the end of a scope. The name is a literal.
class Activity {
 public:
  Activity(Executor& executor, std::string_view name) : executor_(executor), outer_(executor.switch_activity(name)) {}
  ~Activity() { executor_.switch_activity(outer_); }
  Activity(const Activity&) = delete;
  Activity& operator=(const Activity&) = delete;

 private:
  Executor& executor_;
  const std::string_view outer_;
};

// Runs blocking work (disk) off the loop. Work given to one worker runs one at a time, in order.
class Worker {
 public:
  virtual ~Worker() = default;
  // Runs `work` on the worker, then posts `done` to the loop. Loop thread only.
  virtual void submit(Task work, Task done) = 0;
};

}  // namespace conclave::env
