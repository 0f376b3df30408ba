#include "replica/leases/session_leases.h"

#include <algorithm>

#include "base/assert.h"

namespace conclave::replica {

void SessionLeases::clear() {
  leases_.clear();
  due_ = {};
  last_check_ = {INT64_MIN};
}

void SessionLeases::add(SessionId session, int64_t timeout_ms, Instant now, bool by_word_only) {
  const Duration timeout = Duration::millis(timeout_ms) + slack_;
  const auto [lease, is_new] = leases_.try_emplace(session, Lease{timeout, now + timeout, now + timeout, by_word_only});
  CONCLAVE_ASSERT(is_new);
  due_.push({lease->second.due, session});
  if (last_check_.us == INT64_MIN) last_check_ = now;
}

void SessionLeases::renegotiate(SessionId session, int64_t timeout_ms, Instant now) {
  const auto found = leases_.find(session);
  if (found == leases_.end()) return;
  Lease& lease = found->second;
  lease.timeout = Duration::millis(timeout_ms) + slack_;
  lease.deadline = now + lease.timeout;
  if (lease.deadline < lease.due) due_.push({lease.due = lease.deadline, session});
}

void SessionLeases::remove(SessionId session) {
  constexpr size_t kOutdatedMax = 10'000;
  leases_.erase(session);
  if (due_.size() <= 2 * leases_.size() + kOutdatedMax) return;
  due_ = {};  // a lease of the keyspace may be due in centuries
  for (const auto& [id, lease] : leases_) due_.push({lease.due, id});
}

bool SessionLeases::touch(SessionId session, Instant now) {
  const auto lease = leases_.find(session);
  if (lease == leases_.end()) return false;
  lease->second.deadline = std::max(lease->second.deadline, now + lease->second.timeout);
  return true;
}

void SessionLeases::note_request(SessionId session, Instant now) {
  const auto lease = leases_.find(session);
  if (lease != leases_.end() && !lease->second.by_word_only) touch(session, now);
}

std::optional<Instant> SessionLeases::deadline(SessionId session) const {
  const auto lease = leases_.find(session);
  return lease == leases_.end() ? std::nullopt : std::optional(lease->second.deadline);
}

std::vector<SessionId> SessionLeases::expire(Instant now, Duration gap_max) {
  if (!leases_.empty() && now - last_check_ > gap_max) {
    const Duration gap = now - last_check_;
    for (auto& [session, lease] : leases_) lease.deadline = lease.deadline + gap;
  }
  last_check_ = now;

  std::vector<SessionId> expired;
  while (!due_.empty() && due_.top().deadline <= now) {
    const Due due = due_.top();
    due_.pop();
    const auto lease = leases_.find(due.session);
    if (lease == leases_.end() || lease->second.due != due.deadline) continue;
    if (lease->second.deadline > now) {
      due_.push({lease->second.due = lease->second.deadline, due.session});
    } else {
      expired.push_back(due.session);
      leases_.erase(lease);
    }
  }
  return expired;
}

}  // namespace conclave::replica
