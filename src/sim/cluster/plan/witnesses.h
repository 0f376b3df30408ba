// Which seeds have witnesses. They are drawn from random numbers of their own, so that all other seeds stay as they
// are.
#pragma once

#include <cstdint>
#include <optional>

#include "base/random.h"
#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

// For one seed in five: the numbers that decide the rest.
std::optional<Random> witness_stream(uint64_t seed);

// Turns some voters and spares of the plan into witnesses, in those seeds.
Plan maybe_with_witnesses(uint64_t seed, Plan plan);

}  // namespace conclave::sim
