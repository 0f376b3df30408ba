#include "sim/cluster/plan/keys.h"

#include <algorithm>
#include <initializer_list>

#include "base/random.h"
#include "sim/cluster/plan/memory_faults.h"

namespace conclave::sim {
namespace {

Plan with_bulk(Plan plan) {
  Random random(static_cast<uint64_t>(plan.seed) ^ (uint64_t{0xB01C} << 32));
  plan.bulk_keys = random.chance(1, 2) ? 1500 : 5000;
  plan.work_factor = random.chance(1, 3) ? 10 : 25;
  plan.buffer_bytes = 2 << 20;
  plan.log_bytes_in_memory = plan.buffer_bytes / 4;
  plan.entries_kept_in_memory = Plan().entries_kept_in_memory;
  plan.key_clients = std::max<int64_t>(plan.key_clients, 2);
  plan.pause_between_operations = Duration::millis(random.chance(1, 2) ? 30 : 100);
  plan.congested_bytes = 20'000;
  plan.history_bytes = 200'000;
  plan.snapshot_entries = std::max<int64_t>(plan.snapshot_entries, 200);
  plan.snapshot_slice_bytes = Plan().snapshot_slice_bytes / plan.work_factor;
  plan.journal_segment_bytes = Plan().journal_segment_bytes;
  if (plan.seed % 4 == 1) plan = with_memory_faults(std::move(plan), random);
  return plan;
}

}  // namespace

Plan with_key_clients(Plan plan, bool is_bulk) {
  Random random(static_cast<uint64_t>(plan.seed) ^ (uint64_t{0xE7CD} << 32));
  const auto one_of = [&](std::initializer_list<int64_t> values) {
    return values.begin()[random.below(values.size())];
  };
  plan.key_clients = one_of({1, 2, 3, 5});
  const int64_t least = plan.disaster_at > Duration{0} ? 1 : 0;  // a disaster looks at former sessions
  plan.clients = std::clamp(one_of({0, 0, 1, 2}), least, plan.clients);
  if (plan.clients == 0) plan.onlooker = false;
  plan.keys = one_of({2, 6, 12, 24});
  plan.pause_between_operations = Duration::millis(one_of({30, 100, 300}));
  plan.congested_bytes = one_of({1, 2000, 1 << 20});
  plan.history_age_min = Duration::millis(one_of({0, 1000, 3000}));
  plan.history_age_max = Duration::seconds(one_of({0, 3, 10, 600}));
  plan.history_bytes = one_of({1, 10'000, 256 << 20, 256 << 20});
  // Each epoch gives leases their whole time again, and they run by the master's clock.
  if (plan.epoch_counter_high < 300) plan.epoch_counter_high = Plan().epoch_counter_high;
  std::erase_if(plan.faults, [](const Fault& fault) { return fault.kind == FaultKind::clock_jump; });
  if (plan.backup_at <= Duration{0}) plan.backup_at = plan.disaster_at / 2;
  if (is_bulk) return with_bulk(std::move(plan));
  plan.lease_checkpoints = Duration::millis(one_of({0, 1, 1000}));
  plan.key_users = random.chance(1, 3);
  plan.key_import = random.chance(1, 3);
  plan.documents_cold_after = Duration::millis(one_of({0, 0, 10, 300, 3000}));
  if (plan.key_users) plan.key_clients = std::max<int64_t>(plan.key_clients, 2);
  return plan;
}

}  // namespace conclave::sim
