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

Plan plan_with_lasting_faults(uint64_t seed, Duration safety) {
  Random random(seed ^ (uint64_t{0x4EA1} << 32));
  Plan plan;
  take_shipped_times(&plan);
  plan.seed = static_cast<int64_t>(seed);
  plan.safety = safety;
  plan.health_checks = true;
  plan.replicas = random.chance(1, 3) ? 5 : 3;
  plan.session_timeout = Duration::seconds(10);
  if (random.chance(1, 2)) plan.lock_clients = 2;
  plan.lock_fault_pace = Duration{0};
  if (random.chance(1, 2)) plan.snapshot_entries = 100;
  if (random.chance(1, 2)) {
    // A master goes on without its disk until the journal's queue is full, which then takes only seconds.
    plan.buffer_bytes = 2 << 20;
    plan.log_bytes_in_memory = plan.buffer_bytes / 4;
    plan.data_bytes_max = 8000;
    plan.pause_between_operations = Duration::millis(40);
  }
  Duration at = Duration::seconds(3);
  const auto add = [&](FaultKind kind, uint8_t who, uint64_t amount) {
    if (at < safety) plan.faults.push_back({at, kind, {who}, safety, amount, random.u64() | 1});
  };
  if (seed % 8 == 0) {
    plan.steady = true;
    plan.lock_clients = 0;
    for (int64_t id = 1; id <= plan.replicas; ++id) {
      add(FaultKind::disk_slow, static_cast<uint8_t>(id), random.between(400'000, 600'000));
    }
    return plan;
  }
  const bool has_spare = seed % 4 == 3;
  if (has_spare) {
    plan.observers = 1;
    plan.repair_after = Duration::seconds(3);
  }
  constexpr std::array kKinds = {FaultKind::disk_stall, FaultKind::disk_stall, FaultKind::disk_slow,
                                 FaultKind::disk_taken, FaultKind::isolate,    FaultKind::one_way_cut,
                                 FaultKind::bridge};
  for (uint64_t left = has_spare ? 1 : random.between(1, 2); left > 0; --left) {
    at = at + Duration::millis(static_cast<int64_t>(random.below(4000)));
    const FaultKind kind = kKinds.at(random.below(kKinds.size()));
    const uint8_t who = random.chance(1, 2) ? Target::kMaster : Target::kFollower;
    add(kind, who, kind == FaultKind::disk_slow ? random.between(2'000'000, 8'000'000) : 0);
  }
  return plan;
}

Plan plan_with_episodes(uint64_t seed, Duration safety) {
  Random random(seed ^ (uint64_t{0x64EE} << 32));
  const auto seconds = [&random](uint64_t low, uint64_t high) {
    return Duration::millis(static_cast<int64_t>(random.between(low * 1000, high * 1000)));
  };
  Plan plan;
  take_shipped_times(&plan);
  plan.seed = static_cast<int64_t>(seed);
  plan.safety = safety;
  plan.readiness_checks = true;
  plan.replicas = random.chance(1, 4) ? 5 : 3;
  plan.clients = 1;
  plan.pause_between_operations = Duration::seconds(8);  // A disk that fails must also be found in an idle cell.
  plan.session_timeout = Duration::seconds(10);
  plan.data_bytes_max = 8000;
  if (random.chance(1, 2)) plan.snapshot_entries = 100;
  constexpr std::array kKinds = {FaultKind::disk_stall,  FaultKind::disk_read_only, FaultKind::isolate,
                                 FaultKind::one_way_cut, FaultKind::pause,          FaultKind::bridge};
  for (Duration at = seconds(4, 8); at < safety;) {
    const auto one = static_cast<uint8_t>(random.between(1, static_cast<uint64_t>(plan.replicas)));
    Duration lasting = seconds(15, 30);
    const auto add = [&](FaultKind kind, uint8_t who, Duration time, uint64_t amount = 0) {
      plan.faults.push_back({at, kind, {who}, time, amount, random.u64() | 1});
    };
    const uint64_t episode = random.below(8);
    if (episode < 2) {
      lasting = seconds(40, 50);
      add(FaultKind::narrow_links, one, lasting, random.between(60'000, 200'000));
      at = at + Duration::millis(1);  // A fault strikes only a replica that runs.
      add(FaultKind::kill, one, seconds(9, 12));
    } else if (episode == 2) {
      lasting = Duration::seconds(65);
      add(FaultKind::delete_files, one, lasting);
    } else if (episode == 3) {
      add(FaultKind::disk_taken, one, lasting);
    } else {
      add(kKinds.at(random.below(kKinds.size())), one, lasting);
      const auto other = static_cast<uint8_t>(one % plan.replicas + 1);
      if (episode >= 6) add(kKinds.at(random.below(kKinds.size())), other, lasting);
    }
    at = at + lasting + seconds(5, 25);
  }
  return plan;
}

}  // namespace conclave::sim
