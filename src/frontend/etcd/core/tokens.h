// Tokens of users who have logged in. They are signed with the cell's secret, so every replica takes them and none has
// to remember them. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/bytes.h"
#include "base/time.h"
#include "state/keys/users.h"

namespace conclave::frontend::etcd {

std::string make_token(BytesView secret, const keys::Caller& caller, int64_t expires_ms);
// It may begin with "Bearer ". One that is forged or has expired gives a caller whom no users admit.
keys::Caller caller_of_token(BytesView secret, std::string_view token, int64_t now_ms);

// Each use gives a token its whole lifetime again, at this replica. Only the most recently used ones are remembered.
class TokenRenewals {
 public:
  static constexpr size_t kRememberedMin = 10'000;

  explicit TokenRenewals(Duration lifetime) : lifetime_(lifetime) {}

  // Like caller_of_token(), and it renews a valid token.
  keys::Caller use(BytesView secret, std::string_view token, int64_t now_ms);

 private:
  using Expiries = std::unordered_map<uint64_t, int64_t>;  // by the hash of the token

  const Duration lifetime_;
  Expiries recent_, earlier_;
};

}  // namespace conclave::frontend::etcd
