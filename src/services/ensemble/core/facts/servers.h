// Applies a membership change to a list of servers. Pure.
#pragma once

#include <expected>

#include "state/txn/outcome.h"
#include "state/txn/request.h"
#include "wire/apache/quorum_config.h"

namespace conclave::ensemble {

wire::zookeeper::ServerLine line_of(const state::ReconfigRequest::Joining& member);

// The list that is to follow `now`, without its version. `leader`: it has to stay where it is as long as it leads.
// Codes are those of ZooKeeper's leader: bad_version; bad_arguments, for a server that does not name its three ports or
// those of another one, where groups vote, and if fewer than two would.
std::expected<wire::apache::QuorumConfig, state::Code> changed_servers(const wire::apache::QuorumConfig& now,
                                                                       const state::ReconfigRequest& change,
                                                                       int64_t leader);

}  // namespace conclave::ensemble
