#include "sim/cluster/plan/repair.h"

#include <algorithm>
#include <array>

#include "base/random.h"

namespace conclave::sim {

Plan with_repair(Plan plan) {
  Random random(static_cast<uint64_t>(plan.seed) ^ (uint64_t{0x4E9A} << 32));
  const auto ms = [&random](uint64_t low, uint64_t high) {
    return Duration::millis(static_cast<int64_t>(random.between(low, high)));
  };
  plan.replicas = random.chance(1, 3) ? 5 : 3;
  plan.observers = static_cast<int64_t>(random.between(0, 3));
  plan.repair_after = ms(1000, 4000);
  plan.settle_bound = Duration::seconds(90);            // a repair that fails is tried again after a minute
  plan.epoch_counter_high = Plan().epoch_counter_high;  // a master has to stay for long enough to decide
  std::erase_if(plan.faults, damages_disk);             // how many may be damaged depends on who votes

  const auto add = [&](FaultKind kind, Duration at, Duration lasting) {
    const Fault fault{.at = at, .kind = kind, .target = {}, .lasting = lasting, .choice = random.u64() | 1};
    plan.faults.insert(std::ranges::upper_bound(plan.faults, at, {}, &Fault::at), fault);
  };
  constexpr std::array kOutages = {FaultKind::isolate,     FaultKind::isolate, FaultKind::partition, FaultKind::bridge,
                                   FaultKind::one_way_cut, FaultKind::kill,    FaultKind::pause};
  for (Duration at = ms(2000, 6000); at < plan.safety; at = at + ms(500, 9000)) {
    const FaultKind kind = kOutages.at(random.below(kOutages.size()));
    add(kind, at, ms(500, 12'000));
  }
  for (Duration at = ms(4000, 30'000); at < plan.safety; at = at + ms(4000, 30'000)) {
    add(FaultKind::lose_disk, at, ms(100, 8000));
  }
  return plan;
}

}  // namespace conclave::sim
