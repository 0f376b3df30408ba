// The master's clock for the leases of the keyspace. They run as those of sessions do: a new master, and one whose
// process was stopped, gives each its whole time again. Loop thread only.
#pragma once

#include <cstdint>
#include <vector>

#include "env/clock.h"
#include "replica/leases/session_leases.h"
#include "state/keys/lease_clock.h"

namespace conclave::replica {

class KeyLeases final : public keys::LeaseClock {
 public:
  explicit KeyLeases(const env::Clock& clock) : clock_(clock) {}

  void granted(int64_t lease, int64_t ttl_seconds) override {
    leases_.add(SessionId(lease), ttl_seconds * 1000, clock_.now());
  }
  void ended(int64_t lease) override { leases_.remove(SessionId(lease)); }
  bool renew(int64_t lease) override { return leases_.touch(SessionId(lease), clock_.now()); }
  int64_t seconds_left(int64_t lease) const override {
    const auto deadline = leases_.deadline(SessionId(lease));
    return deadline ? (*deadline - clock_.now()).ms() / 1000 : -1;
  }

  void clear() { leases_.clear(); }
  // Each is given once. Call it regularly.
  std::vector<int64_t> expired() {
    std::vector<int64_t> ids;
    for (const SessionId lease : leases_.expire(clock_.now())) ids.push_back(lease.value);
    return ids;
  }

 private:
  const env::Clock& clock_;
  SessionLeases leases_{Duration{0}};
};

}  // namespace conclave::replica
