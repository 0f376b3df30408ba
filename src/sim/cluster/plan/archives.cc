#include "sim/cluster/plan/archives.h"

#include <array>
#include <cstdint>

#include "base/random.h"

namespace conclave::sim {

Plan with_archive(Plan plan) {
  Random random(static_cast<uint64_t>(plan.seed) ^ (uint64_t{0xA4C0} << 32));
  const auto one_of = [&](const std::array<int64_t, 3>& values) { return values.at(random.below(values.size())); };
  plan.backup_at = Duration{0};
  plan.archive_every = Duration::millis(one_of({300, 1000, 3000}));
  plan.snapshot_entries = one_of({10, 30, 100});
  plan.entries_kept_in_memory = one_of({0, 5, 50});
  plan.log_bytes_in_memory = one_of({1000, 1000, 20'000});
  plan.snapshot_share_percent = 0;
  plan.snapshot_slice_bytes = Plan().snapshot_slice_bytes;
  plan.journal_segment_bytes = one_of({16 << 10, 64 << 10, 1 << 20});
  plan.pause_between_operations = Duration::millis(one_of({50, 100, 200}));
  return plan;
}

}  // namespace conclave::sim
