// A wide-area network: five regions with round trips of 70 to 250 ms between them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "base/time.h"

namespace conclave::sim {

class World;

inline constexpr size_t kRegions = 5;
inline constexpr Duration kRoundTripMax = Duration::millis(250);

// REQUIRES: both are below kRegions. 0 within a region.
Duration round_trip(size_t region, size_t other);

// Adds the distance between their regions to the links between these hosts. It lasts until links are set otherwise.
void place_in_regions(World& world, const std::map<uint32_t, size_t>& region_of_host);

}  // namespace conclave::sim
