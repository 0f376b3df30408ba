// Asks replicas what they say about themselves. Blocks, on a loop of its own.
#pragma once

#include <vector>

#include "admin/session/cell_network.h"
#include "admin/session/report.h"
#include "base/result.h"
#include "base/time.h"
#include "env/network.h"

namespace conclave::cli {

// The words mntr, cell and srvr, of all at once, each answer within `timeout`; reports in the order of the addresses,
// followed by any that a replica passes on (local_administration.h).
// `auth` has credentials for servers that do not permit mntr. Error: this process has no loop to run it on.
Result<CellReport> ask_replicas(const std::vector<env::Address>& addresses, const TlsContext& tls, Duration timeout,
                                const std::vector<std::string>& auth = {});

}  // namespace conclave::cli
