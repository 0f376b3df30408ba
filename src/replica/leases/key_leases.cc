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
  former_.push_back(std::exchange(leases_, Expiries<int64_t>(Duration{0})));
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
    if (skipped_.contains(lease->first)) continue;
    const int64_t ttl_seconds = lease->second.ttl_seconds;
    leases_.add(lease->first, ttl_seconds * 1000, now);
    if (const int64_t seconds = seconds_recorded(lease->first, ttl_seconds); seconds < ttl_seconds) {
      leases_.shorten(lease->first, now + Duration::seconds(seconds));
    }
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

int64_t KeyLeases::seconds_recorded(int64_t lease, int64_t ttl_seconds) const {
  const auto checkpoint = keyspace_.checkpoints().find(lease);
  return checkpoint == keyspace_.checkpoints().end() ? ttl_seconds : checkpoint->second;
}

void KeyLeases::granted(int64_t lease, int64_t ttl_seconds) {
  if (is_ahead(lease)) skipped_.insert(lease);
  leases_.add(lease, ttl_seconds * 1000, clock_.now());
}

void KeyLeases::ended(int64_t lease) {
  if (is_ahead(lease)) skipped_.insert(lease);
  leases_.remove(lease);
}

// A timer that has not started starts now, because catch_up() might still find the checkpoint that this renewal
// removes.
bool KeyLeases::renew(int64_t lease) {
  if (const int64_t ttl_seconds = waiting_ttl(lease); ttl_seconds != 0) granted(lease, ttl_seconds);
  return leases_.touch(lease, clock_.now());
}

int64_t KeyLeases::seconds_left(int64_t lease) const {
  if (const int64_t ttl_seconds = waiting_ttl(lease); ttl_seconds != 0) return seconds_recorded(lease, ttl_seconds);
  const auto deadline = leases_.deadline(lease);
  return deadline ? (*deadline - clock_.now()).ms() / 1000 : -1;
}

std::vector<int64_t> KeyLeases::expired() {
  return leases_.expire(clock_.now());
}

std::vector<int64_t> KeyLeases::due_for_checkpoint(Duration interval) {
  constexpr size_t kLeasesAtOnce = 500;
  std::vector<int64_t> due;
  if (next_ || clock_.now() < next_check_) return due;
  auto lease = keyspace_.leases().lower_bound(next_to_check_);
  for (size_t seen = 0; lease != keyspace_.leases().end() && seen < kLeasesAtOnce; ++lease, ++seen) {
    const int64_t recorded = seconds_recorded(lease->first, lease->second.ttl_seconds);
    if (Duration::seconds(recorded) <= interval) continue;
    const int64_t left = seconds_left(lease->first);
    if (left >= 0 && Duration::seconds(recorded - left - 1) >= interval) due.push_back(lease->first);
  }
  const bool is_complete = lease == keyspace_.leases().end();
  next_to_check_ = is_complete ? INT64_MIN : lease->first;
  if (is_complete) next_check_ = clock_.now() + interval / 4;
  return due;
}

}  // namespace conclave::replica
