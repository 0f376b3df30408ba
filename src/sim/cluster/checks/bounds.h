// The two bounds of a replica, in runs whose plan sets them. The checker `turns`: no event does more than 10 ms of
// work. The checker `memory`: the buffers stay within what the account leaves for them.
#pragma once

#include "env/world.h"
#include "replica/options.h"
#include "sim/check/history/history.h"
#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

// Gives a starting replica the bounds of the plan, and the shares of its buffers as a server would.
void set_bounds(const Plan& plan, const env::World& env, replica::Options* options);

// Call it often.
check::Violations check_turns_and_memory(ReplicaId id, const env::World& env);

}  // namespace conclave::sim
