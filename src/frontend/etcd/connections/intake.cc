#include "frontend/etcd/connections/intake.h"

#include <algorithm>
#include <utility>

namespace conclave::frontend::etcd {
namespace {

constexpr size_t kLargeBytes = 2 << 10;
// A sender that stops or is very slow must queue again.
constexpr Duration kSilenceMax = Duration::millis(100);
constexpr Duration kAdmissionMax = Duration::seconds(1);

}  // namespace

void Intake::on_read(Sender& sender, size_t bytes) {
  const size_t before = std::exchange(sender.held, sender.protocol->held_bytes());
  held_ = held_ - before + sender.held;
  if (sender.is_admitted) {
    const Instant now = cell_.context().clock.now();
    if (bytes > 0) sender.last_read = now;
    const bool has_completed_one = sender.held < before || sender.held - before < bytes / 2;
    if (has_completed_one || now - sender.last_read > kSilenceMax || now - sender.admitted > kAdmissionMax) {
      release(sender);
    }
  }
  const bool sends_much = bytes > 0 && sender.held > 0 && std::max(sender.held, bytes) >= kLargeBytes;
  if (!sends_much || sender.ticket != 0 || !holds_back(sender)) return;
  waiting_.emplace(sender.ticket = ++last_ticket_, &sender);
  sender.protocol->set_paused(Protocol::kShortOfMemory, true);
  job_.wake();
}

void Intake::release(Sender& sender) {
  if (!std::exchange(sender.is_admitted, false)) return;
  --admitted_;
  job_.wake();
}

void Intake::forget(Sender& sender) {
  held_ -= sender.held;
  waiting_.erase(sender.ticket);
  release(sender);
}

// Only complete requests stop admissions. Partial ones are not freed until more of them is read.
env::Progress Intake::admit(Budget& budget) {
  const size_t admitted_max = std::max<size_t>(2, bytes_max() / api::kRequestBytesMax);
  for (; !waiting_.empty() && !budget.is_spent(); budget.spend(cost::kUpdate)) {
    if (admitted_ >= admitted_max || cell_.bytes_under_way() >= bytes_max()) return env::Progress::blocked;
    Sender& sender = *waiting_.extract(waiting_.begin()).mapped();
    sender.ticket = 0;
    sender.is_admitted = true;
    sender.admitted = sender.last_read = cell_.context().clock.now();
    sender.protocol->set_paused(Protocol::kShortOfMemory, false);
    ++admitted_;
  }
  return env::done_if(waiting_.empty());
}

}  // namespace conclave::frontend::etcd
