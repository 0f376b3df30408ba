#include "env/clients/intake.h"

#include <algorithm>
#include <utility>

namespace conclave::env {
namespace {

constexpr size_t kSmallBytes = 2 << 10;
constexpr size_t kModestBytes = 64 << 10;
constexpr size_t kLargeBytes = 2 << 20;
constexpr Duration kSilenceMax = Duration::millis(100);
constexpr Duration kAdmissionMax = Duration::seconds(1);
constexpr Duration kRelayedWaitMax = Duration::seconds(1);

}  // namespace

Intake::Queue Intake::queue_of(const ClientStream& sender) {
  const auto bytes = sender.holdings_.expected_bytes();
  return !bytes ? kRelayed : *bytes <= kModestBytes ? kModest : kLarge;
}

// Most of the room stays free for the copies of these requests in the log.
size_t Intake::bytes_max() const {
  return std::min(limits_.request_bytes_max, std::max<size_t>(memory_.room() / 8, 1 << 20));
}

void Intake::on_read(ClientStream& sender, size_t held_before, size_t bytes) {
  held_ = held_ - held_before + sender.held_;
  account();
  if (sender.is_admitted_) {
    const Instant now = clock_.now();
    if (bytes > 0) sender.last_read_ = now;
    const bool has_completed_one = sender.held_ < held_before || sender.held_ - held_before < bytes / 2;
    if (has_completed_one || queue_of(sender) > sender.queue_ || has_had_its_turn(sender, now)) release(sender);
  }
  const bool sends_much = bytes > 0 && sender.held_ > 0 && std::max(sender.held_, bytes) >= kSmallBytes;
  if (!sends_much || sender.ticket_ != 0 || !holds_back(sender)) return;
  sender.queue_ = queue_of(sender);
  sender.since_ = clock_.now();
  waiting_[sender.queue_].emplace(++last_ticket_, &sender);
  sender.set_paused(sender.is_paused_, last_ticket_);
  job_.wake();
}

// A slow sender makes way for the next one, unless partial requests have piled up: those are freed only by finishing
// them.
bool Intake::has_had_its_turn(const ClientStream& sender, Instant now) const {
  const bool have_piled_up = held_ > std::min(limits_.unsent_bytes_max / 3, memory_.room() / 6);
  if (have_piled_up) return now - sender.last_read_ > limits_.stall_timeout;
  return now - sender.last_read_ > kSilenceMax || now - sender.since_ > kAdmissionMax;
}

void Intake::release(ClientStream& sender) {
  if (!std::exchange(sender.is_admitted_, false)) return;
  --admitted_[sender.queue_];
  job_.wake();
}

void Intake::forget(ClientStream& sender) {
  held_ -= std::exchange(sender.held_, 0);
  account();
  waiting_[sender.queue_].erase(sender.ticket_);
  release(sender);
}

// Only complete requests stop admissions. Partial ones are not freed until more of them is read.
bool Intake::may_admit(const ClientStream& sender, Instant now) const {
  const size_t bytes_each = sender.queue_ == kModest ? 4 * kModestBytes : kLargeBytes;
  if (admitted_[sender.queue_] >= std::max<size_t>(2, bytes_max() / bytes_each)) return false;
  return in_flight_ < bytes_max() || (sender.queue_ == kRelayed && now - sender.since_ > kRelayedWaitMax);
}

Progress Intake::admit(Budget& budget) {
  const Instant now = clock_.now();
  Progress progress = Progress::done;
  for (auto& waiting : waiting_) {
    for (; !waiting.empty() && may_admit(*waiting.begin()->second, now); budget.spend(cost::kUpdate)) {
      ClientStream& sender = *waiting.extract(waiting.begin()).mapped();
      sender.is_admitted_ = true;
      sender.since_ = sender.last_read_ = now;
      sender.update(0);  // the wait was not its fault
      sender.set_paused(sender.is_paused_, 0);
      ++admitted_[sender.queue_];
    }
    if (!waiting.empty()) progress = Progress::blocked;
  }
  return progress;
}

}  // namespace conclave::env
