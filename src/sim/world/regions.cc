#include "sim/world/regions.h"

#include <array>

#include "sim/world/world.h"

namespace conclave::sim {

Duration round_trip(size_t region, size_t other) {
  constexpr std::array<std::array<int64_t, kRegions>, kRegions> kMillis = {{
      {0, 70, 80, 160, 200},
      {70, 0, 140, 110, 150},
      {80, 140, 0, 220, 250},
      {160, 110, 220, 0, 110},
      {200, 150, 250, 110, 0},
  }};
  return Duration::millis(kMillis.at(region).at(other));
}

void place_in_regions(World& world, const std::map<uint32_t, size_t>& region_of_host) {
  for (const auto& [from, region] : region_of_host) {
    for (const auto& [to, other] : region_of_host) {
      if (region == other) continue;
      LinkOptions link = world.link(from, to);
      link.latency_min = link.latency_min + round_trip(region, other) / 2;
      link.latency_max = link.latency_max + round_trip(region, other) / 2;
      world.set_link(from, to, link);
    }
  }
}

}  // namespace conclave::sim
