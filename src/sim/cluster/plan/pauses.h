// The faults of the profile `busy`.
#pragma once

#include "base/random.h"
#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

// Every few seconds all replicas stand still, one after the other, too briefly to be missed. A replica that has
// measured that bears pauses of three times as much; and any, if all stand still.
void add_pauses(Random& random, Plan* plan);

}  // namespace conclave::sim
