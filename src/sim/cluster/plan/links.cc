#include "sim/cluster/plan/links.h"

#include <algorithm>
#include <array>

#include "base/random.h"

namespace conclave::sim {
namespace {

constexpr uint64_t kLinksStream = uint64_t{0x11A5} << 32;
constexpr uint64_t kBytesPerMegabit = 125'000;

Plan steady_plan(uint64_t seed, Duration safety, Random& random) {
  Plan plan;
  take_shipped_times(&plan);
  plan.seed = static_cast<int64_t>(seed);
  plan.safety = safety;
  plan.replicas = random.chance(1, 4) ? 5 : 3;
  plan.observers = random.chance(1, 3) ? 1 : 0;
  plan.session_timeout = Duration::seconds(30);
  plan.steady = true;
  plan.random_data = true;
  plan.share_create = plan.share_set = 50;
  plan.share_get = 5;
  plan.share_remove = plan.share_exists = plan.share_children = plan.share_multi = plan.share_sequential = 0;
  return plan;
}

void add_fault(Plan* plan, const Fault& fault) {
  if (fault.at >= plan->safety) return;
  plan->faults.insert(std::ranges::upper_bound(plan->faults, fault.at, {}, &Fault::at), fault);
}

}  // namespace

Plan plan_with_large_writes(uint64_t seed, Duration safety) {
  Random random(seed ^ kLinksStream);
  Plan plan = steady_plan(seed, safety, random);
  plan.clients = 2;
  plan.data_bytes_max = 1'000'000;
  const uint64_t rate = random.between(2, random.chance(1, 2) ? 4 : 20) * kBytesPerMegabit;
  const bool is_distant = random.chance(1, 2);
  for (int64_t id = 1; id <= plan.replicas + plan.observers; ++id) {
    const Target target{static_cast<uint8_t>(id)};
    add_fault(&plan, {Duration{0}, FaultKind::narrow_links, target, safety, rate, 1});
    if (is_distant) add_fault(&plan, {Duration::seconds(3), FaultKind::distant_links, target, safety, 100'000, 1});
  }
  return plan;
}

Plan plan_with_laggard(uint64_t seed, Duration safety, bool misses_all) {
  Random random(seed ^ kLinksStream);
  Plan plan = steady_plan(seed, safety, random);
  plan.catch_up_checks = true;
  plan.clients = 4;
  plan.keys = 800;
  plan.data_bytes_max = 64'000;
  plan.pause_between_operations = Duration::millis(20);
  plan.log_bytes_in_memory = 1 << 20;
  plan.snapshot_slice_bytes = 32 << 10;
  plan.journal_segment_bytes = 256 << 10;
  plan.entries_kept_in_memory = 0;
  // With frequent snapshots, the journal would soon lose what follows the one that the laggard gets.
  plan.snapshot_entries = misses_all ? 60 : 2500;

  const Duration returns_at = Duration::millis(static_cast<int64_t>(random.between(17'000, 19'000)));
  const Duration leaves_at = misses_all ? Duration::seconds(3) : returns_at - Duration::seconds(2);
  const Target follower{Target::kFollower};
  const uint64_t choice = random.u64() | 1;  // The same choice strikes the same follower.
  const uint64_t rate = random.between(16, 24) * kBytesPerMegabit;
  add_fault(&plan, {leaves_at, FaultKind::narrow_links, follower, safety, rate, choice});
  add_fault(&plan, {leaves_at, FaultKind::distant_links, follower, safety, 100'000, choice});
  add_fault(&plan, {leaves_at, FaultKind::kill, follower, returns_at - leaves_at, 0, choice});
  return plan;
}

Plan with_bad_links(Plan plan) {
  Random random(static_cast<uint64_t>(plan.seed) ^ kLinksStream);
  const auto ms = [&random](uint64_t low, uint64_t high) {
    return Duration::millis(static_cast<int64_t>(random.between(low, high)));
  };
  plan.data_bytes_max = std::max<int64_t>(plan.data_bytes_max, 30'000);
  plan.random_data = true;
  struct Kind {
    FaultKind kind;
    uint64_t amount_min, amount_max;
  };
  constexpr std::array kKinds = {
      Kind{FaultKind::narrow_links, 20'000, 1'000'000}, Kind{FaultKind::distant_links, 10'000, 300'000},
      Kind{FaultKind::drop_large_packets, 1200, 9000}, Kind{FaultKind::slow_names, 100'000, 10'000'000}};
  for (Duration at = ms(0, 3000); at < plan.safety; at = at + ms(200, 5000)) {
    const Kind& kind = kKinds.at(random.below(kKinds.size()));
    add_fault(&plan,
              {at, kind.kind, {}, ms(500, 15'000), random.between(kind.amount_min, kind.amount_max), random.u64() | 1});
  }
  return plan;
}

}  // namespace conclave::sim
