// Limits on the bytes that are stored under key prefixes. They are a replica's configuration and no part of the
// replicated state: the master enforces its own. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "state/keys/keyspace.h"
#include "state/keys/quotas/prefix_map.h"

namespace conclave::keys {

class Quotas {
 public:
  static constexpr uint64_t kKeyBytes = 100;  // counted for each key, besides its name and its value

  struct Definition {
    std::string name;
    std::vector<Bytes> prefixes;
    uint64_t bytes_max = 0;  // 0: the keys are only counted
  };
  struct Account {
    std::string name;
    uint64_t bytes_max = 0;
    std::vector<Span> spans = {};
  };

  Quotas() = default;
  Quotas(const Quotas&) = delete;
  Quotas& operator=(const Quotas&) = delete;

  // Replaces the accounts. REQUIRES: no name and no prefix appears twice.
  void define(const std::vector<Definition>& definitions);
  // Changes with each define().
  uint64_t version() const { return version_; }
  // Both return null if there is none. A key counts for the account with the longest matching prefix.
  const Account* covering(BytesView key) const { return by_prefix_.covering(key); }
  const Account* find(std::string_view name) const;

  // Counts the current keys, without old versions. Adds what it has looked at to `*looked_at`.
  static uint64_t bytes_of(const Account& account, const Keyspace& keyspace, size_t* looked_at);

 private:
  std::map<std::string, Account, std::less<>> accounts_;
  PrefixMap<Account> by_prefix_;
  uint64_t version_ = 0;
};

}  // namespace conclave::keys
