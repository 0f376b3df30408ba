#include "sim/cluster/plan/memory_faults.h"

#include <algorithm>

namespace conclave::sim {

Plan with_memory_faults(Plan plan, Random& random) {
  plan.settle_bound = Duration::seconds(60);  // two scrubs, and the timeout of a replica that finds no help
  std::erase_if(plan.faults, [](const Fault& fault) {
    return fault.kind == FaultKind::bit_rot || fault.kind == FaultKind::misdirected_write;
  });
  const Target faulty{static_cast<uint8_t>(random.between(1, static_cast<uint64_t>(plan.replicas + plan.observers)))};
  const uint64_t misapplied_percent = 50 * random.below(3);
  const uint64_t pace_ms = random.between(2'000, 20'000);
  const auto pause = [&] { return Duration::millis(static_cast<int64_t>(random.between(1, pace_ms))); };
  for (Duration at = pause(); at < plan.safety; at = at + pause()) {
    Fault fault{.at = at, .kind = FaultKind::misapply, .target = faulty, .choice = random.u64() | 1};
    if (!random.chance(misapplied_percent, 100)) {
      fault.kind = FaultKind::flip_memory;
      fault.target.who = random.chance(1, 3) ? Target::kMaster : Target::kAny;
    }
    plan.faults.insert(std::ranges::upper_bound(plan.faults, at, {}, &Fault::at), fault);
  }
  return plan;
}

}  // namespace conclave::sim
