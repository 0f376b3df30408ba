// Where a command finds the replicas. A replica has a port for each of its protocols, and the environment variable
// CONCLAVE_SERVERS serves the commands of both: where it names the ports of the other protocol, the replicas that are
// there say which are meant.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/options/common_options.h"
#include "cli/options/tls_files.h"
#include "env/network.h"

namespace conclave::cli {

// For commands that speak ZooKeeper's protocol. `text`: as --servers or the variable has it. Within TLS the ports must
// be the right ones: a cell does not tell those for TLS.
Result<std::vector<env::Address>> zookeeper_servers(const std::string& text, const TlsFiles& files);

// For commands of the lock service.
Result<std::vector<env::Address>> lock_servers(const std::string& text, const TlsFiles& files);

}  // namespace conclave::cli
