// How a mirror opens a session with either cell.
#pragma once

#include <memory>

#include "client/zookeeper/client.h"
#include "services/mirror/core/options.h"

namespace conclave::mirror {

inline constexpr Duration kCloseTimeout = Duration::seconds(1);
// For so long a cell may be out of reach, as during an election, before the mirror says so.
inline constexpr Duration kQuietOutage = Duration::seconds(3);

// Whether a write was refused for a memory limit or a quota. With `clients.quota_error = false` that is a system error.
constexpr bool is_full(client::ErrorCode error) {
  return error == client::ErrorCode::quota_exceeded || error == client::ErrorCode::system_error;
}

// A client that is not started yet and shows the credentials to every server.
std::unique_ptr<client::Client> make_client(const World& world, env::Network& network, const Cell& cell,
                                            Duration session_timeout);

}  // namespace conclave::mirror
