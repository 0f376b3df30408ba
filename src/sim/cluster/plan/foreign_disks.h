// An operator starts replicas on the disks of another cell of the same name.
#pragma once

#include <algorithm>

#include "base/random.h"
#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

// Adds up to four such faults to every second plan.
inline Plan maybe_with_foreign_disks(Random& random, Plan plan) {
  const auto up_to = [&](Duration most) {
    return Duration::micros(static_cast<int64_t>(random.between(1, static_cast<uint64_t>(most.us))));
  };
  for (uint64_t n = random.chance(1, 2) ? random.between(1, 4) : 0; n > 0; --n) {
    const Fault fault{.at = up_to(plan.safety),
                      .kind = FaultKind::foreign_disk,
                      .target = {},
                      .lasting = up_to(Duration::seconds(8)),
                      .choice = random.u64() | 1};
    plan.faults.insert(std::ranges::upper_bound(plan.faults, fault.at, {}, &Fault::at), fault);
  }
  return plan;
}

}  // namespace conclave::sim
