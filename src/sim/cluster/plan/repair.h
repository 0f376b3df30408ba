// The plans in which a cell has to cope with long failures by itself.
#pragma once

#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

// The profile `repair`: adds spares, outages that outlast the time to replace a voter, and lost disks to a plan.
Plan with_repair(Plan plan);

// The profile `health`: a cell with the settings that ship, whose disks and links fail and stay that way.
Plan plan_with_lasting_faults(uint64_t seed, Duration safety);

// The profile `readiness`: a cell with the settings that ship, under faults that follow one another. Between them it is
// healthy for a while.
Plan plan_with_episodes(uint64_t seed, Duration safety);

}  // namespace conclave::sim
