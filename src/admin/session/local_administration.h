// For cells whose replicas can be reached only from their own machines (clients.local_administration). Both functions
// block, and do nothing with other cells.
#pragma once

#include <string>
#include <vector>

#include "admin/session/report.h"
#include "base/time.h"
#include "env/network.h"

namespace conclave::cli {

// Adds the reports of the members that have not answered themselves, if a replica in `*cell` passes them on.
void add_relayed_reports(Duration timeout, CellReport* cell);

// If `*auth` is empty, adds the credentials that those of the servers on this machine keep in their data directories.
void add_local_credentials(const std::vector<env::Address>& servers, std::vector<std::string>* auth);

}  // namespace conclave::cli
