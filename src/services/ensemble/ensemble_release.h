// Finds out which release of ZooKeeper the server of `conclave migrate join` has to behave like.
#pragma once

#include <optional>

#include "server/configuration.h"
#include "wire/zookeeper/release.h"

namespace conclave::cli {

// The protocol between servers does not carry the release, so this asks the other servers' client ports, and may block
// for seconds. It stores the answer in its data directory, for a start at which no other server is serving.
// `waits`: for the end of an election, during which servers do not report their release.
wire::zookeeper::Release find_ensemble_release(const server::Configuration& configuration, bool waits);
// Returns what that function has last found.
std::optional<wire::zookeeper::Release> stored_release(const server::Configuration& configuration);
// Asks the server that runs with this configuration now.
std::optional<wire::zookeeper::Release> release_of_local_server(const server::Configuration& configuration);

}  // namespace conclave::cli
