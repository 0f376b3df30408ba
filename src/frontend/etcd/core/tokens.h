// Tokens of users who have logged in. They are signed with the cell's secret, so every replica takes them and none has
// to remember them. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "state/keys/users.h"

namespace conclave::frontend::etcd {

std::string make_token(BytesView secret, const keys::Caller& caller, int64_t expires_ms);
// It may begin with "Bearer ". One that is forged or has expired gives a caller whom no users admit.
keys::Caller caller_of_token(BytesView secret, std::string_view token, int64_t now_ms);

}  // namespace conclave::frontend::etcd
