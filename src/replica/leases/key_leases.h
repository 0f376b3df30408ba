// The master's clock for the leases of the keyspace. They run as those of sessions do: a new master, and one whose
// process was stopped, gives each its whole time again. A new master serves at once and starts the timers in the
// background, which can only extend a lease. Loop thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/btree_set.h"
#include "env/clock.h"
#include "replica/leases/session_leases.h"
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

 private:
  bool is_ahead(int64_t lease) const { return next_ && lease >= *next_; }
  // The TTL of a lease whose timer has yet to start, or 0.
  int64_t waiting_ttl(int64_t lease) const;

  const env::Clock& clock_;
  const keys::Keyspace& keyspace_;
  SessionLeases leases_{Duration{0}};
  std::optional<int64_t> next_;       // the lowest ID that catch_up() has not reached; nothing: it has reached all
  absl::btree_set<int64_t> skipped_;  // IDs from there on that this master has already granted or ended
  std::vector<SessionLeases> former_;
};

}  // namespace conclave::replica
