// Brings what only the loop may look at to other threads. The loop takes it when somebody asks, and ten times a second
// at most, however many ask.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>

#include "env/executor.h"

namespace conclave::server {

template <class T, class Clock = std::chrono::steady_clock>
class OnDemand {
 public:
  static constexpr std::chrono::milliseconds kFresh{100};
  static constexpr std::chrono::milliseconds kPatience{2'000};

  // `take` is called on the loop, until close().
  OnDemand(env::Executor& loop, std::function<T()> take, std::chrono::milliseconds patience = kPatience)
      : loop_(loop), patience_(patience) {
    shared_->take = std::move(take);
  }
  // Loop thread, or after the loop has ended.
  ~OnDemand() { close(); }
  OnDemand(const OnDemand&) = delete;
  OnDemand& operator=(const OnDemand&) = delete;

  // Not older than kFresh. Null: the loop has not come to it for as long as our patience. Any thread but the loop's.
  std::shared_ptr<const T> get() {
    const auto now = Clock::now;
    std::unique_lock lock(shared_->mutex);
    if (shared_->latest != nullptr && now() - shared_->latest_at < kFresh) return shared_->latest;
    if (!shared_->asked && !shared_->closed) {
      shared_->asked = true;
      shared_->asked_at = now();
      lock.unlock();
      loop_.post([shared = shared_] { answer(*shared); });
      lock.lock();
    }
    // While the loop is stuck, all callers wait until the same moment, and later ones do not wait.
    const bool answered = shared_->changed.wait_until(lock, shared_->asked_at + patience_,
                                                      [&] { return shared_->closed || !shared_->asked; });
    return answered && !shared_->closed ? shared_->latest : nullptr;
  }

  // Waiting callers get null, and so do later ones. The destructor does the same.
  void close() {
    const std::lock_guard guard(shared_->mutex);
    shared_->closed = true;
    shared_->changed.notify_all();
  }

 private:
  using Time = typename Clock::time_point;
  struct Shared {             // with tasks that the loop may still hold when we are gone
    std::function<T()> take;  // the loop's
    std::mutex mutex;         // of all below
    std::condition_variable changed;
    std::shared_ptr<const T> latest;
    Time latest_at;
    bool asked = false;
    Time asked_at;
    bool closed = false;
  };

  static void answer(Shared& shared) {
    if (shared.closed) return;  // written on this thread
    auto taken = std::make_shared<const T>(shared.take());
    const std::lock_guard guard(shared.mutex);
    shared.latest = std::move(taken);
    shared.latest_at = Clock::now();
    shared.asked = false;
    shared.changed.notify_all();
  }

  env::Executor& loop_;
  const std::chrono::milliseconds patience_;
  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

}  // namespace conclave::server
