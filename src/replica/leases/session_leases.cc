#include "replica/leases/session_leases.h"

#include <algorithm>

#include "base/assert.h"

namespace conclave::replica {

void SessionLeases::clear() {
  leases_.clear();
  due_.clear();
  last_check_ = {INT64_MIN};
}

bool SessionLeases::clear_some(Budget& budget) {
  for (; !leases_.empty() && !budget.is_spent(); budget.spend(cost::kUpdate)) remove(leases_.begin()->first);
  return leases_.empty();
}

void SessionLeases::add(SessionId session, int64_t timeout_ms, Instant now, bool by_word_only) {
  const Duration timeout = Duration::millis(timeout_ms) + slack_;
  const Instant deadline = now - gaps_ + timeout;
  const auto [lease, is_new] = leases_.try_emplace(session, Lease{timeout, deadline, deadline, by_word_only});
  CONCLAVE_ASSERT(is_new);
  due_.insert({lease->second.due, session});
  if (last_check_.us == INT64_MIN) last_check_ = now;
}

void SessionLeases::renegotiate(SessionId session, int64_t timeout_ms, Instant now) {
  const auto found = leases_.find(session);
  if (found == leases_.end()) return;
  Lease& lease = found->second;
  lease.timeout = Duration::millis(timeout_ms) + slack_;
  lease.deadline = now - gaps_ + lease.timeout;
  if (lease.deadline < lease.due) reschedule(session, lease);
}

void SessionLeases::shorten(SessionId session, Instant deadline) {
  Lease& lease = leases_.at(session);
  lease.deadline = std::min(lease.deadline, deadline - gaps_);
  reschedule(session, lease);
}

void SessionLeases::reschedule(SessionId session, Lease& lease) {
  due_.erase(Due{lease.due, session});
  due_.insert({lease.due = lease.deadline, session});
}

void SessionLeases::remove(SessionId session) {
  if (const auto lease = leases_.extract(session)) due_.erase(Due{lease.mapped().due, session});
}

bool SessionLeases::touch(SessionId session, Instant now) {
  const auto lease = leases_.find(session);
  if (lease == leases_.end()) return false;
  lease->second.deadline = std::max(lease->second.deadline, now - gaps_ + lease->second.timeout);
  return true;
}

void SessionLeases::note_request(SessionId session, Instant now) {
  const auto lease = leases_.find(session);
  if (lease == leases_.end() || lease->second.by_word_only) return;
  lease->second.deadline = std::max(lease->second.deadline, now - gaps_ + lease->second.timeout);
}

std::optional<Instant> SessionLeases::deadline(SessionId session) const {
  const auto lease = leases_.find(session);
  return lease == leases_.end() ? std::nullopt : std::optional(lease->second.deadline + gaps_);
}

std::vector<SessionId> SessionLeases::expire(Instant now, Duration gap_max) {
  if (!leases_.empty() && now - last_check_ > gap_max) gaps_ = gaps_ + (now - last_check_);
  last_check_ = now;

  std::vector<SessionId> expired;
  for (size_t checks = 0; checks < kChecksMax && !due_.empty() && due_.begin()->deadline <= now - gaps_; ++checks) {
    const SessionId session = due_.begin()->session;
    if (Lease& lease = leases_.at(session); lease.deadline > now - gaps_) {
      reschedule(session, lease);
    } else {
      expired.push_back(session);
      remove(session);
    }
  }
  return expired;
}

}  // namespace conclave::replica
