// Whole cells whose disks hang, slow down or fill up. The simulator's profile `health` adds random faults.
#include <gtest/gtest.h>

#include "base/random.h"
#include "replica/testing/cell.h"

namespace conclave::replica::vitals_test {
namespace {

using consensus::EngineKind;
using state::Code;

class SickReplica : public testing::TestWithParam<EngineKind> {
 protected:
  void SetUp() override {
    cell.world.run_for(Duration::seconds(5));
    first = cell.wait_for_master();
    ASSERT_EQ(write(create("/a")), Code::ok);
  }
  sim::Disk& disk(ReplicaId id) { return cell.world.host(id).disk(); }
  void set_sync_time(ReplicaId id, Duration time) {
    disk(id).options().sync_time_min = disk(id).options().sync_time_max = time;
  }
  std::optional<Code> write(state::Request request) {
    const auto reply = cell.write(cell.wait_for_master(), std::move(request));
    return reply ? std::optional(reply->outcome.code) : std::nullopt;
  }
  void write_for(Duration time) {
    for (const Instant end = cell.world.now() + time; cell.world.now() < end;
         cell.world.run_for(Duration::millis(50))) {
      ASSERT_EQ(write(set("/a", "v")), Code::ok);
    }
  }
  bool master_changes_within(Duration time) {
    return cell.world.run_until([this] { return cell.master().value_or(first) != first; }, time);
  }
  std::string noise() {
    std::string bytes(50'000, 0);
    for (char& byte : bytes) byte = static_cast<char>(random.u64());
    return bytes;
  }

  Random random{1};
  ReplicaId first, without_locks;
  TestCell cell{84, 3, [this](Options& options) {
                  options.engine = GetParam();
                  options.serves_locks = [this, self = options.consensus.self] { return self != without_locks; };
                }};
};

TEST_P(SickReplica, AMasterWithAHungDiskHandsOver) {
  disk(first).stall();
  EXPECT_EQ(write(set("/a", "before")), Code::ok);
  ASSERT_TRUE(master_changes_within(Duration::millis(1500)));
  EXPECT_EQ(write(set("/a", "after", 1)), Code::ok);
}

TEST_P(SickReplica, AnIdleMasterNoticesItsHungDisk) {
  disk(first).stall();
  EXPECT_TRUE(master_changes_within(Duration::seconds(3)));
}

TEST_P(SickReplica, AFollowerWithAHungDiskServesUntilItsDataIsStaleAndReturns) {
  const ReplicaId sick = cell.follower();
  disk(sick).stall();
  write_for(Duration::seconds(10));
  EXPECT_TRUE(cell.at(sick).serving());
  EXPECT_FALSE(cell.at(first).hand_over(sick));
  // The master sends only so much that is not synced.
  for (int i = 0; i < 70; ++i) ASSERT_EQ(write(set("/a", std::string(1'000'000, 'v'))), Code::ok);
  write_for(Duration::millis(1500));
  EXPECT_FALSE(cell.at(sick).serving());
  disk(sick).release();
  write_for(Duration::seconds(6));
  EXPECT_TRUE(cell.at(sick).serving());
  EXPECT_TRUE(cell.at(first).hand_over(sick));
}

TEST_P(SickReplica, AFollowerWithSlowSyncsKeepsServing) {
  const ReplicaId sick = cell.follower();
  set_sync_time(sick, Duration::millis(1200));
  for (int i = 0; i < 100; ++i) {
    write_for(Duration::millis(100));
    ASSERT_TRUE(cell.at(sick).serving());
  }
}

TEST_P(SickReplica, ProblemsOfAllDisksMoveNothing) {
  const std::string ballot = cell.at(first).status().ballot;
  for (const int64_t ms : {500, 3000, 1}) {
    for (const ReplicaId id : cell.ids) set_sync_time(id, Duration::millis(ms));
    write_for(Duration::seconds(30));
  }
  for (const ReplicaId id : cell.ids) disk(id).stall();
  cell.world.run_for(Duration::seconds(20));
  for (const ReplicaId id : cell.ids) EXPECT_TRUE(cell.at(id).serving());
  for (const ReplicaId id : cell.ids) disk(id).release();
  write_for(Duration::seconds(5));
  EXPECT_EQ(cell.at(first).status().ballot, ballot);
}

TEST_P(SickReplica, AMasterWithoutTheLockServiceHandsOver) {
  without_locks = first;
  ASSERT_TRUE(master_changes_within(Duration::seconds(1)));
  EXPECT_FALSE(cell.at(cell.wait_for_master()).hand_over(first));
}

TEST_P(SickReplica, SmallDisksRefuseGrowthButAllowARestartAndDeletions) {
  for (const ReplicaId id : cell.ids) disk(id).options().capacity_bytes = 16 << 20;
  cell.world.run_for(Duration::seconds(3));
  for (int i = 0; i < 400; ++i, cell.world.run_for(Duration::millis(10)))
    ASSERT_EQ(write(set("/a", noise())), Code::ok) << i;
  int nodes = 0;
  while (write(create("/" + std::to_string(nodes), noise())) == Code::ok) ++nodes;
  EXPECT_GT(nodes, 40);
  EXPECT_EQ(write(create("/more", noise())), Code::quota_exceeded);
  for (const ReplicaId id : cell.ids) {
    EXPECT_FALSE(cell.process(id).fatal);
    cell.world.host(id).crash(sim::Crash::power_cut);
    cell.world.host(id).restart();
    ASSERT_TRUE(cell.up(id));
  }
  for (int i = 0; i < nodes; ++i)
    ASSERT_EQ(write({.identities = {}, .body = state::DeleteRequest{"/" + std::to_string(i)}}), Code::ok);
  EXPECT_EQ(write(create("/more", noise())), Code::ok);
}

TEST_P(SickReplica, AFollowerDoesNotFillItsDiskWhileItCatchesUp) {
  const ReplicaId late = cell.follower();
  disk(late).options().capacity_bytes = 16 << 20;
  for (int i = 0; i < 40; ++i) ASSERT_EQ(write(create("/" + std::to_string(i), noise())), Code::ok);
  for (int i = 0; i < 60; ++i, cell.world.run_for(Duration::millis(50))) ASSERT_EQ(write(set("/a", noise())), Code::ok);
  disk(late).stall();
  for (int i = 0; i < 300; ++i) ASSERT_EQ(write(set("/a", noise())), Code::ok);
  disk(late).release();
  EXPECT_FALSE(cell.world.run_until([&] { return disk(late).free_bytes() < 1U << 20; }, Duration::seconds(12)));
  EXPECT_TRUE(cell.at(late).serving());
  EXPECT_TRUE(cell.converge());
}

TEST_P(SickReplica, AFollowerWhoseDiskIsTooSmallKeepsSpaceForASmallerSnapshot) {
  const ReplicaId small = cell.follower();
  disk(small).options().capacity_bytes = 8 << 20;
  for (int i = 0; i < 220; ++i, cell.world.run_for(Duration::millis(50)))
    ASSERT_EQ(write(create("/" + std::to_string(i), noise())), Code::ok);
  cell.world.run_for(Duration::seconds(6));
  EXPECT_FALSE(cell.at(first).hand_over(small));
  EXPECT_GT(disk(small).free_bytes(), (8U << 20) / 5);
}

TEST_P(SickReplica, OneFullDiskStopsNeitherTheCellNorItsReplica) {
  const ReplicaId sick = cell.follower();
  disk(sick).options().capacity_bytes = 0;
  for (int i = 0; i < 100; ++i, cell.world.run_for(Duration::millis(50)))
    ASSERT_EQ(write(set("/a", noise())), Code::ok);
  write_for(Duration::seconds(6));
  EXPECT_FALSE(cell.at(first).hand_over(sick));
  EXPECT_TRUE(cell.at(sick).serving());
  EXPECT_GE(cell.at(sick).status().applied + 1, cell.at(first).status().applied);
  disk(sick).options().capacity_bytes = 1 << 30;
  write_for(Duration::seconds(10));
  EXPECT_FALSE(cell.process(sick).fatal);
  EXPECT_TRUE(cell.at(sick).serving());
  EXPECT_TRUE(cell.converge());
}

INSTANTIATE_TEST_SUITE_P(Engines, SickReplica, testing::Values(EngineKind::paxos, EngineKind::raft, EngineKind::zab));

}  // namespace
}  // namespace conclave::replica::vitals_test
