// Who asks a follower alone still wants to know who is master.
#pragma once

#include "admin/session/cell_network.h"
#include "admin/session/report.h"
#include "base/time.h"

namespace conclave::cli {

// Adds the master to the report of a cell if it is none of the replicas that were asked: they know the members. Blocks,
// at most about `timeout` a step. `tls`: how they were asked.
void find_master(const TlsContext& tls, Duration timeout, CellReport* cell);

// Adds the other members that the replicas in the report know. Replicas of releases up to 0.2.0 and ZooKeeper servers
// do not list them, so there it adds only the master.
void find_members(const TlsContext& tls, Duration timeout, CellReport* cell);

}  // namespace conclave::cli
