// bcrypt hashes, which are the only ones that etcd can check. Users bring them along from etcd, and take them back.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace conclave::login {

// Each step doubles the time of a check, during which other logins wait. etcd's default is 10.
inline constexpr int kBcryptCostMax = 14;

// Returns the cost of a hash such as "$2a$10$...", or nothing if the text is not a complete bcrypt hash.
std::optional<int> bcrypt_cost(std::string_view hash);

// Slow; any thread. Returns nothing if the password has a NUL byte. REQUIRES: the salt has 16 random bytes.
std::optional<std::string> bcrypt_hash(BytesView password, BytesView salt, int cost);

// Slow; any thread. As in etcd, only the first 72 bytes of the password count. REQUIRES: the hash has a cost.
bool bcrypt_matches(std::string_view hash, BytesView password);

}  // namespace conclave::login
