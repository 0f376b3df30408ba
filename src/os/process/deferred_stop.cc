#include "os/process/deferred_stop.h"

#include <atomic>
#include <unistd.h>

#include "base/assert.h"

namespace conclave::os {
namespace {

constexpr int kNotDeferring = -1;
std::atomic<int> deferred_signal{kNotDeferring};  // 0 until a signal arrives

void defer_signal(int signal) {
  int earlier = 0;
  if (deferred_signal.compare_exchange_strong(earlier, signal)) return;
  if (earlier != kNotDeferring) _exit(128 + signal);
  raise(signal);  // the destructor has run on another thread since this handler was entered
}

}  // namespace

DeferredStop::DeferredStop() {
  const bool alone = deferred_signal.exchange(0) == kNotDeferring;
  CONCLAVE_ASSERT(alone);
  struct sigaction action{};
  action.sa_handler = defer_signal;
  action.sa_flags = SA_RESTART;
  for (size_t i = 0; i < kSignals.size(); ++i) sigaction(kSignals[i], &action, &previous_[i]);
}

DeferredStop::~DeferredStop() {
  for (size_t i = 0; i < kSignals.size(); ++i) {
    struct sigaction current{};
    sigaction(kSignals[i], nullptr, &current);
    if (current.sa_handler == defer_signal) sigaction(kSignals[i], &previous_[i], nullptr);
  }
  if (const int signal = deferred_signal.exchange(kNotDeferring); signal != 0) raise(signal);
}

}  // namespace conclave::os
