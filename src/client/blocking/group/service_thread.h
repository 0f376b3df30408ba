// The thread on which a service hears what is delivered, one thing at a time.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "client/blocking/core.h"
#include "client/blocking/group/group.h"
#include "client/group/program.h"
#include "group/member.h"

namespace conclave::group {

class ServiceThread {
 public:
  // Told on that thread.
  struct Events {
    // It has had the message of this process with this number, as send() counts them.
    std::function<void(uint64_t number)> on_own;
    // Another life begins: up to this number no other will be delivered.
    std::function<void(uint64_t number)> on_life;
    std::function<void(MemberId newcomer, std::deque<Blob> parts)> on_saved;
    std::function<void(MemberId life)> on_loaded;
    std::function<void()> on_left;       // it has had all that there was before leave()
    std::function<void()> on_member;     // the service has heard of a view with this process
    std::function<void()> on_caught_up;  // backlog() is low again
  };

  // Must be called on the loop: the new thread takes no signals, as the loop's.
  ServiceThread(std::shared_ptr<blocking::Core> core, Service& service, Events events);
  // Ends the thread, when the service has returned.
  ~ServiceThread();
  ServiceThread(const ServiceThread&) = delete;
  ServiceThread& operator=(const ServiceThread&) = delete;

  // --- from the loop; see client/group/program.h
  // `sent`: how many messages were sent in former lives.
  void begin_life(MemberId self, uint64_t sent) { add(Life{.self = self, .sent = sent}, 0); }
  void load(std::deque<Blob> parts, uint64_t order);
  void deliver(std::vector<Delivery> deliveries);
  void leave() { add(Left{}, 0); }
  size_t backlog() const { return backlog_; }

  bool is_this() const { return std::this_thread::get_id() == thread_.get_id(); }

 private:
  struct Life {
    MemberId self;
    uint64_t sent = 0;
  };
  struct State {
    std::deque<Blob> parts;
    uint64_t order = 0;
    size_t bytes = 0;
  };
  struct Left {};
  using Job = std::variant<Life, State, std::vector<Delivery>, Left>;

  void add(Job job, size_t bytes);
  void run();
  void handle(Job& job);
  void handle(const Delivered& delivered);
  void handle(const View& view);
  void handle(const Save& save);
  void settle(size_t bytes);

  const std::shared_ptr<blocking::Core> core_;
  Service& service_;
  const Events events_;

  std::atomic<size_t> backlog_ = 0;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Job> jobs_;  // guarded by mutex_
  bool ends_ = false;     // likewise
  bool has_ended_ = false;

  // --- of the thread
  Life life_;
  View view_;
  uint64_t position_ = 0;
  std::thread thread_;
};

}  // namespace conclave::group
