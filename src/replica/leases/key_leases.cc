#include "replica/leases/key_leases.h"

#include <utility>

#include "state/keys/keyspace.h"

namespace conclave::replica {

void KeyLeases::begin() {
  next_ = INT64_MIN;
  Budget first(100 * cost::kUpdate);
  catch_up(first);
}

void KeyLeases::end() {
  next_.reset();
  skipped_.clear();
  former_.push_back(std::exchange(leases_, SessionLeases(Duration{0})));
}

bool KeyLeases::catch_up(Budget& budget) {
  for (; !former_.empty(); former_.pop_back()) {
    if (!former_.back().clear_some(budget)) return false;
  }
  if (!next_) return true;
  const Instant now = clock_.now();
  for (auto lease = keyspace_.leases().lower_bound(*next_); lease != keyspace_.leases().end(); ++lease) {
    next_ = lease->first;
    if (budget.is_spent()) return false;
    budget.spend(cost::kUpdate);
    if (!skipped_.contains(lease->first)) leases_.add(SessionId(lease->first), lease->second.ttl_seconds * 1000, now);
  }
  next_.reset();
  skipped_.clear();
  return true;
}

int64_t KeyLeases::waiting_ttl(int64_t lease) const {
  if (!is_ahead(lease) || skipped_.contains(lease)) return 0;
  const auto found = keyspace_.leases().find(lease);
  return found == keyspace_.leases().end() ? 0 : found->second.ttl_seconds;
}

void KeyLeases::granted(int64_t lease, int64_t ttl_seconds) {
  if (is_ahead(lease)) skipped_.insert(lease);
  leases_.add(SessionId(lease), ttl_seconds * 1000, clock_.now());
}

void KeyLeases::ended(int64_t lease) {
  if (is_ahead(lease)) skipped_.insert(lease);
  leases_.remove(SessionId(lease));
}

bool KeyLeases::renew(int64_t lease) {
  return leases_.touch(SessionId(lease), clock_.now()) || waiting_ttl(lease) != 0;
}

int64_t KeyLeases::seconds_left(int64_t lease) const {
  if (const int64_t ttl_seconds = waiting_ttl(lease); ttl_seconds != 0) return ttl_seconds;
  const auto deadline = leases_.deadline(SessionId(lease));
  return deadline ? (*deadline - clock_.now()).ms() / 1000 : -1;
}

std::vector<int64_t> KeyLeases::expired() {
  std::vector<int64_t> ids;
  for (const SessionId lease : leases_.expire(clock_.now())) ids.push_back(lease.value);
  return ids;
}

}  // namespace conclave::replica
