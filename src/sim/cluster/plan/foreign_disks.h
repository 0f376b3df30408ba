// An operator starts replicas on the disks of another cell of the same name.
#pragma once

#include "base/random.h"
#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

// Adds up to four such faults to every second plan.
Plan maybe_with_foreign_disks(Random& random, Plan plan);

}  // namespace conclave::sim
