// Finds the rest of a cell from the replicas that the user has named. Blocks, for about `options.timeout` per step.
#pragma once

#include "admin/member/session.h"
#include "admin/session/report.h"

namespace conclave::cli {

// Adds the master to the report of a cell if it is none of the replicas that were asked: they know the members.
void find_master(MemberOptions options, CellReport* cell);

// Asks `options.servers`, and then the other members that they list. ZooKeeper and the first releases do not list them,
// so there it adds only the master.
Result<CellReport> ask_cell(const MemberOptions& options);

}  // namespace conclave::cli
