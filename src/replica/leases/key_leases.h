// The master's clock for the leases of the keyspace. A new master gives each lease the time of its last checkpoint, or
// else its whole TTL. It serves at once and starts the timers in the background, which can only extend a lease. While a
// master's process is stopped, no time passes. Loop thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/btree_set.h"
#include "env/clock.h"
#include "replica/leases/expiries.h"
#include "state/keys/lease_clock.h"

namespace conclave::keys {
class Keyspace;
}  // namespace conclave::keys

namespace conclave::replica {

class KeyLeases final : public keys::LeaseClock {
 public:
  KeyLeases(const env::Clock& clock, const keys::Keyspace& keyspace) : clock_(clock), keyspace_(keyspace) {}

  // A mastership begins or ends.
  void begin();
  void end();
  // Starts the timers that begin() has left, and frees those that end() has left. Returns true when that is complete.
  bool catch_up(Budget& budget);

  void granted(int64_t lease, int64_t ttl_seconds) override;
  void ended(int64_t lease) override;
  bool renew(int64_t lease) override;
  int64_t seconds_left(int64_t lease) const override;

  // Each is given once. Call it regularly.
  std::vector<int64_t> expired();
  // Looks at some leases, and returns those that have run for `interval` since their last renewal or checkpoint.
  std::vector<int64_t> due_for_checkpoint(Duration interval);

 private:
  bool is_ahead(int64_t lease) const { return next_ && lease >= *next_; }
  // The TTL of a lease whose timer has yet to start, or 0.
  int64_t waiting_ttl(int64_t lease) const;
  // The time that a new master would give the lease.
  int64_t seconds_recorded(int64_t lease, int64_t ttl_seconds) const;

  const env::Clock& clock_;
  const keys::Keyspace& keyspace_;
  Expiries<int64_t> leases_{Duration{0}};
  std::optional<int64_t> next_;       // the lowest ID that catch_up() has not reached; nothing: it has reached all
  absl::btree_set<int64_t> skipped_;  // IDs from there on that this master has already granted or ended
  std::vector<Expiries<int64_t>> former_;
  // The ID and the time at which due_for_checkpoint() continues.
  int64_t next_to_check_ = INT64_MIN;
  Instant next_check_{0};
};

}  // namespace conclave::replica
