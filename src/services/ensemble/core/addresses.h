// A server may have several addresses, one for each network that it is on (multiAddress.enabled of ZooKeeper since
// 3.6). It listens at all of them, and others use the first one that answers. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "base/result.h"
#include "env/network.h"

namespace conclave::ensemble {

using Addresses = std::vector<env::Address>;
using Listeners = std::vector<std::unique_ptr<env::Listener>>;

// At all that can be opened; others are told in the log. Error: there is none.
Result<Listeners> listen_at(env::Network& network, const Addresses& addresses,
                            const std::function<void(std::unique_ptr<env::Stream>)>& accept);

// Tries all at once, and keeps the first connection. Error: of the last one that failed.
void connect_to_any(env::Network& network, const Addresses& addresses, Duration timeout, env::Network::Connected done);

}  // namespace conclave::ensemble
