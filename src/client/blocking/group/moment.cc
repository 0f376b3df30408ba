#include "client/blocking/group/moment.h"

#include <chrono>
#include <fmt/format.h>
#include <utility>

namespace conclave::group {

Patience::Patience(const blocking::Core& core, blocking::CallOptions options)
    : core_(core), options_(std::move(options)) {
  if (options_.timeout) until_ = core_.now() + *options_.timeout;
}

void Moment::come(Outcome<void> outcome) {
  const std::lock_guard lock(mutex_);
  if (outcome_) return;
  outcome_ = std::move(outcome);
  changed_.notify_all();
}

bool Moment::has_come() {
  const std::lock_guard lock(mutex_);
  return outcome_.has_value();
}

Outcome<void> Moment::wait(const Patience& patience) {
  const std::stop_token& stop = patience.options_.stop;
  patience.core_.give_way([&] { return has_come() || stop.stop_requested(); }, patience.until_);
  std::unique_lock lock(mutex_);
  const auto is_over = [this] { return outcome_.has_value(); };
  if (patience.until_) {
    const std::chrono::microseconds left((*patience.until_ - patience.core_.now()).us);
    changed_.wait_for(lock, stop, left, is_over);
  } else {
    changed_.wait(lock, stop, is_over);
  }
  if (outcome_) return *outcome_;
  if (stop.stop_requested()) return std::unexpected(CallError{.code = CallCode::cancelled, .message = "cancelled"});
  return std::unexpected(
      CallError{.code = CallCode::deadline_exceeded,
                .message = fmt::format("the call timed out after {} ms", patience.options_.timeout->ms())});
}

}  // namespace conclave::group
