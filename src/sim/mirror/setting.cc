#include "sim/mirror/setting.h"

#include <array>

#include "sim/cluster/plan/witnesses.h"
#include "sim/world/regions.h"

namespace conclave::sim::mirror {
namespace {

Duration millis_between(Random& random, uint64_t low, uint64_t high) {
  return Duration::millis(static_cast<int64_t>(random.between(low, high)));
}

Plan draw_cell(Random& random, int64_t replicas, consensus::EngineKind engine, Duration faults) {
  constexpr std::array kKinds = {FaultKind::kill,          FaultKind::power_cut, FaultKind::pause,
                                 FaultKind::transfer_lead, FaultKind::isolate,   FaultKind::partition};
  Plan plan{
      .seed = static_cast<int64_t>(random.u64() >> 1), .replicas = replicas, .engine = static_cast<int64_t>(engine)};
  plan.clients = 0;
  if (random.chance(1, 2)) {  // so that replicas catch up by snapshots
    plan.snapshot_entries = 20;
    plan.entries_kept_in_memory = 0;
  }
  for (Duration at = millis_between(random, 1000, 15'000); at < faults; at = at + millis_between(random, 1, 20'000)) {
    plan.faults.push_back({.at = at,
                           .kind = kKinds.at(random.below(kKinds.size())),
                           .target = {random.chance(1, 2) ? Target::kMaster : Target::kAny},
                           .lasting = millis_between(random, 100, 4000),
                           .choice = random.u64() | 1});
  }
  return plan;
}

}  // namespace

Setting draw_setting(Random& random, consensus::EngineKind engine, Duration faults) {
  Setting setting;
  setting.is_wide_area = random.chance(1, 2);
  setting.source = draw_cell(random, setting.is_wide_area ? static_cast<int64_t>(kRegions) : 3, engine, faults);
  setting.target = draw_cell(random, random.chance(1, 2) ? 1 : 3, engine, faults);
  setting.by_watch = random.chance(1, 3);
  setting.small_requests = random.chance(1, 3);
  setting.changes_rights = !setting.by_watch && random.chance(1, 3);  // no watch reports that
  setting.mirrors = static_cast<uint32_t>(random.between(1, 3));
  setting.write_pace = millis_between(random, 20, setting.by_watch ? 1000 : 300);
  setting.fault_pace = millis_between(random, 1000, 8000);
  setting.incident = static_cast<Incident>(random.below(static_cast<uint64_t>(Incident::closed) + 1));
  if (setting.incident == Incident::closed) setting.by_watch = false;
  for (Plan* plan : {&setting.source, &setting.target}) {
    if (plan->replicas > 1 && witness_stream(static_cast<uint64_t>(plan->seed))) plan->witnesses = 1;
  }
  return setting;
}

}  // namespace conclave::sim::mirror
