#include "os/loop.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <limits>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <utility>

#include "base/assert.h"
#include "os/error.h"
#include "os/wait_for_events.h"

namespace conclave::os {
namespace {

constexpr int kEventsMax = 256;  // per turn
constexpr Duration kInputTime = Duration::micros(1500);
constexpr Duration kOutputTime = Duration::micros(1500);
constexpr Duration kTimersTime = Duration::micros(1000);
constexpr Duration kTasksTime = Duration::micros(1500);  // for each of the two batches
thread_local const Loop* loop_of_this_thread = nullptr;

}  // namespace

Loop::Loop()
    : epoll_(epoll_create1(EPOLL_CLOEXEC)),
      wake_(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      read_buffer_(std::make_unique_for_overwrite<char[]>(kReadBufferBytes)) {
  CONCLAVE_ASSERT(static_cast<bool>(epoll_));
  CONCLAVE_ASSERT(static_cast<bool>(wake_));
  epoll_event event{.events = EPOLLIN, .data = {.ptr = nullptr}};
  const bool added = epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, wake_.get(), &event) == 0;
  CONCLAVE_ASSERT(added);
}

Loop::~Loop() {
  drop_all();
}

// Tasks may own objects whose destructors post, schedule or cancel; those calls must find an intact loop.
void Loop::drop_all() {
  for (int round = 0; round < 8; ++round) {
    const bool had_batches = has_left_tasks();
    const std::array batches{std::exchange(remote_batch_, {}), std::exchange(local_batch_, {})};
    std::vector<Task> urgent = urgent_timers_.take_all();
    std::vector<Task> tasks = timers_.take_all();
    std::vector<Task> posted = std::exchange(tasks_, {});
    std::vector<Task> remote;
    {
      const std::lock_guard lock(mutex_);
      remote.swap(remote_tasks_);
    }
    if (!had_batches && urgent.empty() && tasks.empty() && posted.empty() && remote.empty()) return;
  }
}

bool Loop::on_loop_thread() const {
  return loop_of_this_thread == this;
}

void Loop::post(Task task) {
  if (on_loop_thread()) {
    tasks_.push_back(std::move(task));
    return;
  }
  {
    const std::lock_guard lock(mutex_);
    remote_tasks_.push_back(std::move(task));
  }
  if (!remote_.exchange(true)) wake();
}

env::TimerId Loop::schedule(Duration delay, Task task) {
  return timers_.add(clock_.now() + std::max(delay, Duration{0}), std::move(task));
}

void Loop::schedule_urgent(Duration delay, Task task) {
  urgent_timers_.add(clock_.now() + std::max(delay, Duration{0}), std::move(task));
}

void Loop::cancel(env::TimerId timer) {
  const Task dropped = timers_.cancel(timer);  // destroyed here, when the queue is consistent again
}

std::string_view Loop::switch_activity(std::string_view name) {
  if (observer_ != nullptr) observer_->on_activity_ends(activity_);
  return std::exchange(activity_, name);
}

void Loop::stop() {
  stopping_ = true;
  wake();
}

void Loop::wake() {
  const uint64_t one = 1;
  [[maybe_unused]] const ssize_t n = write(wake_.get(), &one, sizeof(one));  // full means that a wake-up is pending
}

void Loop::run() {
  const Loop* outer = std::exchange(loop_of_this_thread, this);
  activity_ = "network input";
  while (!stopping_) {
    wait();
    switch_activity("timers");
    run_timers();
    switch_activity("posted tasks");
    run_tasks();
    switch_activity("network output");
    run_flushes();
    switch_activity("network input");
    if (observer_ != nullptr) observer_->on_turn_ends();
  }
  stopping_ = false;
  loop_of_this_thread = outer;
}

int Loop::timeout_us() {
  if (!tasks_.empty() || remote_ || stopping_ || !flushers_.empty() || !patient_flushers_.empty()) return 0;
  if (has_left_tasks() || !with_input_.empty()) return 0;
  auto next = timers_.next();
  if (const auto urgent = urgent_timers_.next(); urgent && (!next || *urgent < *next)) next = urgent;
  if (!next) return -1;
  const int64_t left = (*next - clock_.now()).us;
  return static_cast<int>(std::clamp<int64_t>(left, 0, std::numeric_limits<int>::max() - 1000));
}

void Loop::wait() {
  std::array<epoll_event, kEventsMax> events;
  const int count = wait_for_events(epoll_.get(), events, timeout_us());
  const int code = errno;
  if (observer_ != nullptr) observer_->on_turn_begins();
  begin_turn();
  ++turn_;
  if (count < 0) {
    CONCLAVE_ASSERT(code == EINTR);
    return;
  }
  ready_.clear();
  if (count == kEventsMax) {
    for (Watcher* const watcher : always_served_) ready_.push_back({watcher, EPOLLIN | EPOLLOUT});
  }
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events[static_cast<size_t>(i)];
    ready_.push_back({static_cast<Watcher*>(event.data.ptr), event.events});
    if (event.data.ptr != nullptr) continue;
    uint64_t wake_ups = 0;
    [[maybe_unused]] const ssize_t n = read(wake_.get(), &wake_ups, sizeof(wake_ups));
  }
  // A watcher with two places could get two receives in one call, and then keep the first and handle the second.
  for (Watcher* const watcher : with_input_) {
    const auto listed = std::ranges::find(ready_, watcher, &Ready::watcher);
    (listed != ready_.end() ? *listed : ready_.emplace_back(Ready{watcher, 0})).events |= EPOLLIN;
  }
  dispatch();
  ready_.clear();
}

void Loop::serve(size_t i) {
  if (Watcher* const watcher = std::exchange(ready_[i].watcher, nullptr)) {
    watcher->served_in_ = turn_;
    watcher->on_ready(ready_[i].events);
  }
}

// Sockets that are left are reported again, since they are level-triggered. The least recently served ones go first
// then.
void Loop::dispatch() {
  if (std::exchange(has_left_input_, false)) {
    std::ranges::stable_sort(ready_, {}, [](const Ready& one) { return one.watcher ? one.watcher->served_in_ : 0; });
  }
  const auto has_little = [](const Ready& one) { return one.watcher && one.watcher->receives_from(one.events) >= 0; };
  const bool together = std::cmp_greater_equal(std::ranges::count_if(ready_, has_little), SocketCalls::kTogetherMin);
  input_until_ = clock_.now() + kInputTime;
  for (size_t i = 0; i < ready_.size(); ++i) {
    const Ready& one = ready_[i];
    if (one.watcher != nullptr && !one.watcher->may_wait() && !(together && has_little(one))) serve(i);
  }
  // Clients must not add to a backlog faster than it shrinks, so only one read of theirs is served while there is one.
  input_until_ = clock_.now() + (has_left_timers_ || has_left_tasks() ? Duration{0} : kInputTime);
  bool is_first = true;
  for (size_t i = 0; i < ready_.size();) {
    if (ready_[i].watcher == nullptr) {
      ++i;
    } else if (ready_[i].watcher->may_wait() && !std::exchange(is_first, false) && !has_time_for_input()) {
      has_left_input_ = true;
      ++i;
    } else if (together && has_little(ready_[i])) {
      i = receive_together(i);
    } else {
      serve(i++);
    }
  }
}

// Serves the next sockets with little input, from place `i` on, up to one that has more; returns where to continue.
size_t Loop::receive_together(size_t i) {
  if (small_buffers_ == nullptr) {
    small_buffers_ = std::make_unique_for_overwrite<char[]>(SocketCalls::kMax * kSmallBytes);
  }
  const auto buffer = [this](size_t call) { return small_buffers_.get() + call * kSmallBytes; };
  std::array<size_t, SocketCalls::kMax> places;
  for (; i < ready_.size() && calls_.size() < SocketCalls::kMax; ++i) {
    if (ready_[i].watcher == nullptr) continue;
    const int fd = ready_[i].watcher->receives_from(ready_[i].events);
    if (fd < 0) break;
    places[calls_.size()] = i;
    calls_.receive(fd, buffer(calls_.size()), kSmallBytes);
  }
  const std::span<const ssize_t> received = calls_.run();
  // Little input can cause much work, for example a TLS handshake or a compressed request.
  const Instant until = clock_.now() + kInputTime;
  for (size_t call = 0; call < received.size(); ++call) {
    Watcher* const watcher = ready_[places[call]].watcher;
    if (watcher == nullptr) continue;
    if (call > 0 && received[call] > 0 && watcher->may_wait() && clock_.now() >= until) {
      has_left_input_ = true;
      watcher->keep_received(BytesView(buffer(call), static_cast<size_t>(received[call])));
      continue;
    }
    watcher->served_in_ = turn_;
    watcher->on_received(received[call], buffer(call));
  }
  return i;
}

void Loop::run_timers() {
  const Instant now = clock_.now();  // a timer set by a timer waits for the next turn
  const auto is_due = [now](TimerQueue& queue) {
    const auto when = queue.next();
    return when && *when <= now;
  };
  while (is_due(urgent_timers_)) urgent_timers_.take()();
  has_left_timers_ = is_due(timers_);
  if (!has_left_timers_) return;
  const Instant until = clock_.now() + kTimersTime;
  do {
    timers_.take()();
    has_left_timers_ = is_due(timers_);
  } while (has_left_timers_ && (clock_.now() < until || stopping_));
}

// Both batches are taken before any task runs, so what they post belongs to a later turn. Tasks from other threads go
// first: the completion of a journal write must not wait for a backlog of the loop's own tasks.
void Loop::run_tasks() {
  if (remote_batch_.tasks.empty()) {
    if (remote_.exchange(false)) {
      const std::lock_guard lock(mutex_);
      remote_batch_.tasks.swap(remote_tasks_);
    }
    if (local_batch_.tasks.empty()) local_batch_.tasks.swap(tasks_);
  }
  if (run_batch(remote_batch_)) run_batch(local_batch_);
}

// Returns false if tasks are left. The last turn before run() returns leaves none.
bool Loop::run_batch(TaskBatch& batch) {
  if (batch.tasks.empty()) return true;
  const Instant until = batch.tasks.size() > 1 ? clock_.now() + kTasksTime : Instant{0};
  do {
    std::exchange(batch.tasks[batch.next++], Task())();
    if (batch.next == batch.tasks.size()) return batch = {}, true;
  } while (clock_.now() < until || stopping_);
  return false;
}

// A flush may add to the queues, and forget() clears places in them.
void Loop::run_flushes() {
  if (flushers_.empty() && patient_flushers_.empty()) return;
  const Instant until = clock_.now() + kOutputTime;
  for (bool is_first = true;;) {
    const bool takes_patient = flushers_.empty();
    if (takes_patient && (patient_flushers_.empty() || (!is_first && senders_.empty() && clock_.now() >= until))) {
      if (senders_.empty()) return;
      send_together();
      continue;
    }
    is_first = is_first && !takes_patient;
    flush_next(takes_patient ? patient_flushers_ : flushers_);
  }
}

void Loop::flush_next(std::deque<Flusher*>& queue) {
  if (sendings_.empty()) sendings_.resize(SocketCalls::kMax);
  const bool joins = queue.front() != nullptr && queue.front()->describe(&sendings_[senders_.size()]);
  if (!joins && queue.front() != nullptr) send_together();
  Flusher* const flusher = queue.front();
  queue.pop_front();
  if (flusher == nullptr) return;
  flusher->queued_ = false;
  if (!joins) return flusher->flush();
  senders_.push_back(flusher);
  if (senders_.size() == SocketCalls::kMax) send_together();
}

void Loop::send_together() {
  if (senders_.empty()) return;
  for (size_t i = 0; i < senders_.size(); ++i) calls_.send(sendings_[i].fd, &sendings_[i].message);
  const std::span<const ssize_t> sent = calls_.run();
  for (size_t i = 0; i < sent.size(); ++i) {
    if (senders_[i] != nullptr) senders_[i]->on_sent(sendings_[i], sent[i]);
  }
  senders_.clear();
}

void Loop::watch(int fd, uint32_t epoll_events, Watcher* watcher) {
  const bool added = try_watch(fd, epoll_events, watcher).has_value();
  CONCLAVE_ASSERT(added);
}

Result<> Loop::try_watch(int fd, uint32_t epoll_events, Watcher* watcher) {
  epoll_event event{.events = epoll_events, .data = {.ptr = watcher}};
  if (epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, fd, &event) == 0) return {};
  const int code = errno;
  CONCLAVE_ASSERT(code == ENOSPC || code == ENOMEM);
  return fail(ErrorKind::limit, "cannot watch a socket (fs.epoll.max_user_watches): " + errno_words(code));
}

void Loop::rewatch(int fd, uint32_t epoll_events, Watcher* watcher) {
  epoll_event event{.events = epoll_events, .data = {.ptr = watcher}};
  const bool changed = epoll_ctl(epoll_.get(), EPOLL_CTL_MOD, fd, &event) == 0;
  CONCLAVE_ASSERT(changed);
}

void Loop::unwatch(int fd, Watcher* watcher) {
  epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, fd, nullptr);
  for (Ready& one : ready_) {
    if (one.watcher == watcher) one.watcher = nullptr;
  }
  set_has_input(watcher, false);
}

void Loop::set_has_input(Watcher* watcher, bool has_input) {
  std::erase(with_input_, watcher);
  if (has_input) with_input_.push_back(watcher);
}

void Loop::set_always_served(Watcher* watcher, bool is_served) {
  std::erase(always_served_, watcher);
  if (is_served) always_served_.push_back(watcher);
}

void Loop::flush_later(Flusher* flusher, bool may_wait) {
  if (!std::exchange(flusher->queued_, true)) (may_wait ? patient_flushers_ : flushers_).push_back(flusher);
}

void Loop::forget(Flusher* flusher) {
  std::ranges::replace(senders_, flusher, nullptr);
  if (!std::exchange(flusher->queued_, false)) return;
  std::ranges::replace(flushers_, flusher, nullptr);
  std::ranges::replace(patient_flushers_, flusher, nullptr);
}

}  // namespace conclave::os
