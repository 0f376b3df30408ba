#include "frontend/etcd/connections/intake.h"

#include <algorithm>
#include <utility>

namespace conclave::frontend::etcd {
namespace {

constexpr size_t kSmallBytes = 2 << 10;
constexpr size_t kModestBytes = 64 << 10;
constexpr Duration kSilenceMax = Duration::millis(100);
constexpr Duration kAdmissionMax = Duration::seconds(1);
constexpr Duration kRelayedWaitMax = Duration::seconds(1);

Intake::Lane lane_of(const Protocol& protocol) {
  const auto bytes = protocol.expected_bytes();
  return !bytes ? Intake::kRelayed : *bytes <= kModestBytes ? Intake::kModest : Intake::kLarge;
}

}  // namespace

void Intake::on_read(Sender& sender, size_t bytes) {
  const size_t before = std::exchange(sender.held, sender.protocol->held_bytes());
  held_ = held_ - before + sender.held;
  if (sender.is_admitted) {
    const Instant now = cell_.context().clock.now();
    if (bytes > 0) sender.last_read = now;
    const bool has_completed_one = sender.held < before || sender.held - before < bytes / 2;
    if (has_completed_one || lane_of(*sender.protocol) > sender.lane || has_had_its_turn(sender, now)) release(sender);
  }
  const bool sends_much = bytes > 0 && sender.held > 0 && std::max(sender.held, bytes) >= kSmallBytes;
  if (!sends_much || sender.ticket != 0 || !holds_back(sender)) return;
  sender.lane = lane_of(*sender.protocol);
  sender.since = cell_.context().clock.now();
  waiting_[sender.lane].emplace(sender.ticket = ++last_ticket_, &sender);
  sender.protocol->set_paused(Protocol::kShortOfMemory, true);
  job_.wake();
}

// A slow sender makes way for the next one, unless partial requests have piled up: those are freed only by finishing
// them.
bool Intake::has_had_its_turn(const Sender& sender, Instant now) const {
  const Limits& limits = cell_.settings().limits;
  if (held_ > limits.unsent_bytes_max / 3) return now - sender.last_read > limits.stall_timeout;
  return now - sender.last_read > kSilenceMax || now - sender.since > kAdmissionMax;
}

void Intake::release(Sender& sender) {
  if (!std::exchange(sender.is_admitted, false)) return;
  --admitted_[sender.lane];
  job_.wake();
}

void Intake::forget(Sender& sender) {
  held_ -= sender.held;
  waiting_[sender.lane].erase(sender.ticket);
  release(sender);
}

// Only complete requests stop admissions. Partial ones are not freed until more of them is read.
bool Intake::may_admit(const Sender& sender, Instant now) const {
  const size_t bytes_each = sender.lane == kModest ? 4 * kModestBytes : api::kRequestBytesMax;
  if (admitted_[sender.lane] >= std::max<size_t>(2, bytes_max() / bytes_each)) return false;
  return cell_.bytes_under_way() < bytes_max() || (sender.lane == kRelayed && now - sender.since > kRelayedWaitMax);
}

env::Progress Intake::admit(Budget& budget) {
  const Instant now = cell_.context().clock.now();
  env::Progress progress = env::Progress::done;
  for (auto& waiting : waiting_) {
    for (; !waiting.empty() && may_admit(*waiting.begin()->second, now); budget.spend(cost::kUpdate)) {
      Sender& sender = *waiting.extract(waiting.begin()).mapped();
      sender.ticket = 0;
      sender.is_admitted = true;
      sender.since = sender.last_read = now;
      sender.protocol->set_paused(Protocol::kShortOfMemory, false);
      ++admitted_[sender.lane];
    }
    if (!waiting.empty()) progress = env::Progress::blocked;
  }
  return progress;
}

}  // namespace conclave::frontend::etcd
