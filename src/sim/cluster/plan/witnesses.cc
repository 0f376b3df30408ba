#include "sim/cluster/plan/witnesses.h"

#include <algorithm>
#include <array>

namespace conclave::sim {

std::optional<Random> witness_stream(uint64_t seed) {
  Random random(seed ^ (uint64_t{0x4997} << 32));
  return random.chance(1, 5) ? std::optional(random) : std::nullopt;
}

Plan maybe_with_witnesses(uint64_t seed, Plan plan) {
  std::optional<Random> random = witness_stream(seed);
  // Where all disks are lost in turn, the tree has to survive on each of them.
  const bool lost_in_turn = std::ranges::any_of(
      plan.faults, [](const Fault& fault) { return fault.kind == FaultKind::lose_disk && fault.amount == 1; });
  if (!random || lost_in_turn) return plan;
  const auto most = static_cast<uint64_t>(plan.replicas / 2);
  if (most > 0) plan.witnesses = static_cast<int64_t>(random->chance(1, 3) ? random->between(1, most) : 1);
  plan.spare_witnesses = static_cast<int64_t>(random->between(0, static_cast<uint64_t>(plan.spares)));
  constexpr std::array<int64_t, 4> kLogBytes = {1, 1000, 20'000, 4 << 20};
  if (plan.witnesses + plan.spare_witnesses > 0) plan.witness_log_bytes = kLogBytes.at(random->below(kLogBytes.size()));
  return plan;
}

}  // namespace conclave::sim
