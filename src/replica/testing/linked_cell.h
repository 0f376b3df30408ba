// Test only: a fixture with a cell on each engine, whose links can be made slow, distant or lossy.
#pragma once

#include <gtest/gtest.h>

#include "base/random.h"
#include "replica/testing/cell.h"

namespace conclave::replica {

class LinkedCell : public testing::TestWithParam<consensus::EngineKind> {
 protected:
  static sim::LinkShape megabits(uint64_t rate, int64_t round_trip_ms = 0) {
    return {.bytes_per_second = rate * 125'000, .delay = Duration::millis(round_trip_ms) / 2};
  }

  // The first three replicas are voters, and any others are observers.
  void start(uint8_t replicas = 3, const std::function<void(Options&)>& adjust = {}) {
    cell.emplace(11, replicas, [&](Options& options) {
      options.engine = GetParam();
      for (consensus::Member& member : options.consensus.members) member.voter = member.id.value <= 3;
      if (adjust) adjust(options);
    });
    run_for_ms(2000);
    master = cell->wait_for_master();
    follower = ReplicaId(master == ReplicaId(1) ? 2 : 1);
    third = ReplicaId(static_cast<uint8_t>(6 - master.value - follower.value));
    ballot = cell->at(master).status().ballot;
  }
  void run_for_ms(int64_t ms) { cell->world.run_for(Duration::millis(ms)); }
  bool within(int64_t seconds, const std::function<bool()>& reached) {
    for (int64_t step = 0; step < seconds * 100 && !reached(); ++step) run_for_ms(10);
    return reached();
  }
  // Shapes all links of this replica, in both directions.
  void shape(ReplicaId id, const sim::LinkShape& link) {
    for (const ReplicaId other : cell->ids) {
      if (other == id) continue;
      cell->world.set_shape(id.value, other.value, link);
      cell->world.set_shape(other.value, id.value, link);
    }
  }
  void shape_all(const sim::LinkShape& link) {
    for (const ReplicaId id : cell->ids) shape(id, link);
  }
  // Returns data that does not compress.
  std::string noise(size_t size) {
    std::string bytes(size, 0);
    for (char& byte : bytes) byte = static_cast<char>(random.u64());
    return bytes;
  }
  state::Request next_node(size_t bytes) { return create("/n" + std::to_string(++nodes), noise(bytes)); }
  bool succeeds(ReplicaId at, state::Request request) {
    const auto reply = cell->write(at, std::move(request), Duration::seconds(60));
    return reply && reply->outcome.code == state::Code::ok;
  }
  void add_nodes(int count, size_t bytes) {
    for (int i = 0; i < count; ++i) ASSERT_TRUE(succeeds(master, next_node(bytes)));
  }
  bool has_same_master() { return cell->master() == master && cell->at(master).status().ballot == ballot; }
  uint64_t bytes_to(ReplicaId id) { return cell->world.bytes_sent(master.value, id.value); }

  std::optional<TestCell> cell;
  ReplicaId master, follower, third;
  std::string ballot;
  Random random{1};
  int nodes = 0;
};

inline const auto kEveryEngine = testing::ValuesIn(consensus::engine_kinds());
inline constexpr auto engine_name = [](const auto& engine) { return std::string(consensus::to_string(engine.param)); };

}  // namespace conclave::replica
