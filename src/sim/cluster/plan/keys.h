// The profile `keys`: what clients of the etcd v3 API add to the plan of another profile.
#pragma once

#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

// By random numbers of their own.
// `is_bulk`: with thousands of keys, work that takes time, and little memory for buffers.
Plan with_key_clients(Plan plan, bool is_bulk = false);

}  // namespace conclave::sim
