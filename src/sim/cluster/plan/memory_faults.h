// The faults of the profile `digests`.
#pragma once

#include "base/random.h"
#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

// Among the faults that the plan has, bits flip in the memory of any replica, and one replica applies wrongly. Disks
// stay intact: a replica with a damaged one may be of no help to another.
void add_memory_faults(Random& random, Plan* plan);

}  // namespace conclave::sim
