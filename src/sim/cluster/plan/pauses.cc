#include "sim/cluster/plan/pauses.h"

namespace conclave::sim {

void add_pauses(Random& random, Plan* plan) {
  const Duration unnoticed = plan->election_timeout_min - plan->heartbeat - plan->tick * 3;
  const auto some = [&](Duration most) {
    return Duration::micros(static_cast<int64_t>(random.between(1000, static_cast<uint64_t>(most.us))));
  };
  const auto add = [&](Duration at, FaultKind kind, uint8_t who, Duration lasting, uint64_t amount = 0) {
    plan->faults.push_back(
        {.at = at, .kind = kind, .target = {who}, .lasting = lasting, .amount = amount, .choice = random.u64() | 1});
  };
  const auto replicas = static_cast<uint8_t>(plan->replicas + plan->observers);
  const auto any = [&] { return static_cast<uint8_t>(random.between(1, replicas)); };
  Duration at = Duration::seconds(3);
  while (at < plan->safety) {
    for (uint8_t id = 1; id <= replicas; ++id) {
      add(at, FaultKind::pause, id, unnoticed);
      at = at + unnoticed + some(Duration::millis(100));
    }
    for (const Duration until = at + Duration::seconds(3); at < until;) {
      Duration lasting = some(unnoticed * 3);
      switch (random.below(8)) {
        case 0:
          lasting = some(Duration::seconds(2));
          for (uint8_t id = 1; id <= replicas; ++id) add(at, FaultKind::pause, id, lasting);
          break;
        case 1:
        case 2:
          add(at, FaultKind::disk_stall, any(), lasting);
          break;
        case 3:
          add(at, FaultKind::slow, any(), lasting, random.between(100, 1000));
          break;
        default:
          add(at, FaultKind::pause, any(), lasting);
      }
      at = at + lasting + some(Duration::millis(500));
    }
  }
}

}  // namespace conclave::sim
