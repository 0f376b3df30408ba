// The profile `repair`: adds spares, outages that outlast the time to replace a voter, and lost disks to a plan.
#pragma once

#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

Plan with_repair(Plan plan);

}  // namespace conclave::sim
