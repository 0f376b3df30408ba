// What the profile `archives` adds to the plan of another one.
#pragma once

#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

// Logs become short, so that replicas catch up by snapshot, and delete entries that the archive does not have yet.
Plan with_archive(Plan plan);

}  // namespace conclave::sim
