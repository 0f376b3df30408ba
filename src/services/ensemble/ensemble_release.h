// Finds out which release of ZooKeeper the server of `conclave migrate join` has to behave like.
#pragma once

#include "server/configuration.h"
#include "wire/zookeeper/release.h"

namespace conclave::cli {

// The protocol between servers does not carry the release, so this asks the other servers' client ports, and may block
// for seconds. A voter stores the answer in its data directory, for a start at which no other server is serving.
wire::zookeeper::Release find_ensemble_release(const server::Configuration& configuration);

}  // namespace conclave::cli
