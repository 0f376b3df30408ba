// The event loop of the real world: tasks, timers and sockets, one at a time, on the thread that calls run().
//
// One turn is: ready sockets, due timers, the tasks posted before the turn, then the flush of everything that was
// written meanwhile. So what a turn writes to one socket leaves in one system call, and a batch of requests that
// arrived together is answered together.
//
// The input of clients, timers, tasks from other threads, other tasks and the output of clients each get a limited time
// in a turn. What is left keeps its order and waits for the next turn. Peers and urgent timers are served in every
// turn.
//
// post() and stop() are safe from any thread; everything else is for the loop thread, or the time before run().
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <sys/uio.h>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/timer_queue.h"
#include "env/executor.h"
#include "os/clock.h"
#include "os/fd.h"
#include "os/socket_calls.h"

namespace conclave::os {

// A socket that the loop looks after.
class Watcher {
 public:
  virtual ~Watcher() = default;
  virtual void on_ready(uint32_t epoll_events) = 0;

  // For small input, which can be received in one call for many sockets (SocketCalls): the descriptor, or -1 for a call
  // of on_ready().
  virtual int receives_from(uint32_t /*epoll_events*/) const { return -1; }
  // What recv() returned, or minus its errno. There was room for Loop::kSmallBytes; valid during the call.
  virtual void on_received(ssize_t /*n*/, const char* /*bytes*/) {}
  // This is called instead of on_received() if the input may wait and the turn has no time left. The watcher copies the
  // bytes, and handles them in on_ready() (Loop::set_has_input).
  virtual void keep_received(BytesView /*bytes*/) {}
  // True: its input may wait for a later turn.
  virtual bool may_wait() const { return false; }

 private:
  friend class Loop;
  uint64_t served_in_ = 0;  // a turn
};

// One sendmsg(), and what it needs while it is made.
struct Sending {
  int fd = -1;
  size_t bytes = 0;
  msghdr message{};
  std::array<iovec, 8> parts;
};

// Something that has unsent output.
class Flusher {
 public:
  virtual ~Flusher() = default;
  virtual void flush() = 0;

  // For small output, which can be sent in one call for many sockets (SocketCalls): describes it. False: flush() is
  // called. No other object is called meanwhile.
  virtual bool describe(Sending* /*sending*/) { return false; }
  // What sendmsg() returned, or minus its errno.
  virtual void on_sent(const Sending& /*sending*/, ssize_t /*n*/) {}

 private:
  friend class Loop;
  bool queued_ = false;
};

// Is told what a loop spends its time on.
class TurnObserver {
 public:
  virtual ~TurnObserver() = default;
  virtual void on_turn_begins() = 0;
  // The time since the previous call went to the activity with this name, which is a literal.
  virtual void on_activity_ends(std::string_view name) = 0;
  virtual void on_turn_ends() = 0;
};

class Loop final : public env::Executor {
 public:
  static constexpr size_t kReadBufferBytes = 256 << 10;
  static constexpr size_t kSmallBytes = 4 << 10;

  Loop();
  ~Loop() override;
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  void post(Task task) override;
  env::TimerId schedule(Duration delay, Task task) override;
  void schedule_urgent(Duration delay, Task task) override;
  void cancel(env::TimerId timer) override;
  std::string_view switch_activity(std::string_view name) override;
  void on_work(int64_t nanoseconds) override { charged_ns_ += nanoseconds; }
  // The sum of all cost estimates that were charged to budgets.
  Duration charged() const { return Duration::micros(charged_ns_ / 1000); }
  // Null removes the observer.
  void observe_turns(TurnObserver* observer) { observer_ = observer; }

  // Runs turns until stop(). May be called again afterwards.
  void run();
  void stop();
  bool on_loop_thread() const;

  // Level-triggered: on_ready is called each turn while one of `epoll_events` holds. A watcher must be unwatched before
  // its descriptor is closed.
  void watch(int fd, uint32_t epoll_events, Watcher* watcher);
  // The same for what there may be very many of. An error: the kernel has no room for more (fs.epoll.max_user_watches).
  Result<> try_watch(int fd, uint32_t epoll_events, Watcher* watcher);
  void rewatch(int fd, uint32_t epoll_events, Watcher* watcher);
  void unwatch(int fd, Watcher* watcher);

  // While more sockets are ready than a turn hears of, such a watcher is tried in every turn, ready or not.
  void set_always_served(Watcher* watcher, bool is_served);
  // Such a watcher has input in a buffer of its own, and is ready whatever its descriptor says. unwatch() ends that.
  void set_has_input(Watcher* watcher, bool has_input);
  // False: this turn has read enough.
  bool has_time_for_input() const { return clock_.now() < input_until_; }

  // Calls flusher->flush() once at the end of this turn, or of a later one if it may wait.
  void flush_later(Flusher* flusher, bool may_wait = false);
  void forget(Flusher* flusher);

  // One buffer for whoever reads right now: valid until control returns to the loop.
  char* read_buffer() { return read_buffer_.get(); }

 private:
  // Tasks that were taken from their queue together. They may need several turns.
  struct TaskBatch {
    std::vector<Task> tasks;
    size_t next = 0;
  };

  void wait();
  void dispatch();
  size_t receive_together(size_t from);
  void serve(size_t i);
  void flush_next(std::deque<Flusher*>& queue);
  void send_together();
  void run_timers();
  void run_tasks();
  bool run_batch(TaskBatch& batch);
  bool has_left_tasks() const { return !remote_batch_.tasks.empty() || !local_batch_.tasks.empty(); }
  void run_flushes();
  void wake();
  void drop_all();
  int timeout_us();

  Clock clock_;
  TurnObserver* observer_ = nullptr;
  std::string_view activity_;
  Fd epoll_;
  Fd wake_;
  std::unique_ptr<char[]> read_buffer_;
  TimerQueue timers_;
  TimerQueue urgent_timers_;
  std::vector<Task> tasks_;  // posted from the loop thread
  TaskBatch remote_batch_;
  TaskBatch local_batch_;
  std::deque<Flusher*> flushers_;
  std::deque<Flusher*> patient_flushers_;
  SocketCalls calls_;
  std::vector<Sending> sendings_;  // being made, by
  std::vector<Flusher*> senders_;
  std::unique_ptr<char[]> small_buffers_;  // SocketCalls::kMax times kSmallBytes, once needed
  struct Ready {
    Watcher* watcher;  // null: the wake-up, served, or unwatched meanwhile
    uint32_t events;
  };
  std::vector<Ready> ready_;  // the batch being dispatched
  std::vector<Watcher*> always_served_;
  std::vector<Watcher*> with_input_;
  uint64_t turn_ = 0;
  int64_t charged_ns_ = 0;
  Instant input_until_{0};
  bool has_left_input_ = false;  // in the last turn
  bool has_left_timers_ = false;

  std::atomic<bool> stopping_{false};

  std::mutex mutex_;
  std::vector<Task> remote_tasks_;   // guarded by mutex_; posted from other threads
  std::atomic<bool> remote_{false};  // there are some
};

}  // namespace conclave::os
