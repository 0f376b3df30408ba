// The room that the master has left in each quota. It subtracts what puts add, and counts an account's keys again only
// when the room seems used up, so deletions need no bookkeeping. Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "base/work/budget.h"
#include "state/keys/quotas/quotas.h"

namespace conclave::keys {

class QuotaLedger {
 public:
  struct ByName {
    bool operator()(const Quotas::Account* a, const Quotas::Account* b) const { return a->name < b->name; }
  };
  // The bytes that one request adds to accounts of the present quotas.
  using Growth = std::map<const Quotas::Account*, int64_t, ByName>;

  explicit QuotaLedger(const Keyspace& keyspace) : keyspace_(keyspace) {}

  // Charges all of it to the fact `stamp` and returns an empty name, or returns the name of an account without room.
  std::string_view charge(const Quotas& quotas, const Growth& growth, uint64_t stamp, Budget& budget);
  // The facts up to this one are applied.
  void drop_through(uint64_t stamp);

 private:
  struct Balance {
    uint64_t version = 0;  // of the quotas for which `room` was counted
    int64_t room = 0;      // at least
    int64_t proposed = 0;  // bytes that are not applied yet
  };
  struct Charge {
    uint64_t stamp;
    Balance* balance;
    int64_t bytes;
  };

  const Keyspace& keyspace_;
  std::map<std::string, Balance> balances_;
  std::deque<Charge> charges_;
};

}  // namespace conclave::keys
