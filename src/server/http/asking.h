// Asks the loop for what takes it more than one turn, and waits for the answer on a thread of HTTP, which has others to
// serve: for as long as a question may take, and hardly at all while the last one is not answered yet.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "env/executor.h"

namespace conclave::server {

class Asking {
 public:
  static constexpr std::chrono::milliseconds kPatience{2'000};
  static constexpr std::chrono::milliseconds kPatienceWhileLate{100};

  // Takes the answer, on the loop. Called once, now or later.
  template <class T>
  using Answer = std::function<void(T)>;

  explicit Asking(env::Executor& loop, std::chrono::milliseconds patience = kPatience)
      : loop_(loop), patience_(patience) {}
  // Loop thread, or after the loop has ended.
  ~Asking() { close(); }
  Asking(const Asking&) = delete;
  Asking& operator=(const Asking&) = delete;

  // Calls `question` with an Answer<T> on the loop, unless close() was called before. Nothing: no answer in time; it
  // may still come, and nobody hears it. Any thread but the loop's.
  template <class T, class Question>
  std::optional<T> ask(Question question) {
    const auto reply = std::make_shared<std::optional<T>>();
    loop_.post([shared = shared_, reply, question = std::move(question)]() mutable {
      if (shared->closed) return;  // written on this thread
      question(Answer<T>([shared, reply](T value) {
        const std::lock_guard guard(shared->mutex);
        *reply = std::move(value);
        shared->late = false;
        shared->changed.notify_all();
      }));
    });
    std::unique_lock lock(shared_->mutex);
    const auto patience = shared_->late ? kPatienceWhileLate : patience_;
    const bool answered =
        shared_->changed.wait_for(lock, patience, [&] { return shared_->closed || reply->has_value(); });
    if (!answered) shared_->late = true;
    return std::exchange(*reply, std::nullopt);
  }

  // Those who wait get nothing, and so do later ones. The destructor does the same.
  void close() {
    const std::lock_guard guard(shared_->mutex);
    shared_->closed = true;
    shared_->changed.notify_all();
  }

 private:
  struct Shared {  // with tasks that the loop may still hold when we are gone
    std::mutex mutex;
    std::condition_variable changed;
    bool late = false;
    bool closed = false;
  };

  env::Executor& loop_;
  const std::chrono::milliseconds patience_;
  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

}  // namespace conclave::server
