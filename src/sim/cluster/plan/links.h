// The plans of the profile `links`.
#pragma once

#include <cstdint>

#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

// Large writes cross slow links, with the settings that ship. The master must not change.
Plan plan_with_large_writes(uint64_t seed, Duration safety);
// A follower behind a slow, distant link is down for a while, and has to catch up under writes. It misses either a
// small part of the state or all of it.
Plan plan_with_laggard(uint64_t seed, Duration safety, bool misses_all);
// Adds slow links, links that drop large packets, and slow name resolution to any other faults.
Plan with_bad_links(Plan plan);

}  // namespace conclave::sim
