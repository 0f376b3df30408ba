// The part of the typed status that the replica itself knows. A server adds the rest. Pure.
#pragma once

#include "replica/replica_port.h"
#include "wire/admin/status.h"

namespace conclave::replica {

wire::admin::ReplicaStatus report_of(const ReplicaPort& replica);

}  // namespace conclave::replica
