// The profile `keys`: what clients of the etcd v3 API add to the plan of another profile.
#pragma once

#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

// By random numbers of their own.
Plan with_key_clients(Plan plan);

}  // namespace conclave::sim
