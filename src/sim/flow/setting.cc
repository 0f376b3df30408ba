#include "sim/flow/setting.h"

#include <string>

namespace conclave::sim::flow {

Duration up_to(Random& random, Duration most) {
  return Duration::micros(static_cast<int64_t>(random.between(1, static_cast<uint64_t>(most.us))));
}

Setting draw_setting(Random& random) {
  using conclave::flow::Keep;
  Setting out;
  const size_t processes = random.between(2, 6);
  for (size_t i = 0; i < processes; ++i) out.plan.names.emplace_back(1, static_cast<char>('a' + i));
  out.plan.posts = static_cast<uint32_t>(random.below(200));
  out.plan.alarms = static_cast<uint32_t>(random.below(100));
  out.plan.hops_max = static_cast<uint32_t>(random.between(1, 8));
  out.plan.bytes_max = static_cast<uint32_t>(random.between(1, 200));
  out.plan.seed = random.u64();
  out.config.keep = static_cast<Keep>(random.below(3));
  out.config.checkpoint_every = Duration::millis(static_cast<int64_t>(random.between(50, 5000)));
  out.config.log_bytes_max = random.between(100, 20'000);
  // Under `line` and `own` the output waits for a round of checkpoints, so a tiny limit would take too long.
  out.config.kept_bytes_max = random.between(out.config.keep == Keep::log ? 1000 : 5000, 20'000);
  out.replicas = random.chance(1, 4) ? 3 : 1;
  out.link.latency_max = out.link.latency_min + up_to(random, Duration::millis(random.chance(1, 4) ? 300 : 5));
  out.link.short_read_per_million = random.chance(1, 2) ? 100'000 : 0;
  out.disk.sync_time_max = out.disk.sync_time_min + up_to(random, Duration::millis(random.chance(1, 4) ? 200 : 10));
  out.disk.survive_percent = static_cast<uint32_t>(random.below(100));
  out.disk.torn_writes = random.chance(1, 2);
  out.post_pace = up_to(random, Duration::millis(random.chance(1, 2) ? 20 : 300));
  return out;
}

}  // namespace conclave::sim::flow
