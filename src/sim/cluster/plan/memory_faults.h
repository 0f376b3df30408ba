// The faults of the profile `digests`.
#pragma once

#include "base/random.h"
#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

// Among the faults that the plan has, bits flip in the memory of any replica, and one replica applies wrongly. Disks
// stay intact: a replica with a damaged one may be of no help to another.
Plan with_memory_faults(Plan plan, Random& random);

}  // namespace conclave::sim
