// Whole cells in the virtual world: two of three disks are lost, and the third one makes a new cell.
#include "replica/testing/cell.h"

#include <gtest/gtest.h>

#include "admin/backup/core/held_state.h"
#include "admin/backup/core/new_cell.h"

namespace conclave::cli {
namespace {

using replica::TestCell;
using replica::TestProcess;

class AfterTheLoss : public ::testing::TestWithParam<consensus::EngineKind> {
 protected:
  AfterTheLoss()
      : cell(7, 3, [](replica::Options& options) {
          options.engine = GetParam();
          options.snapshot_entries = 40;
          options.snapshot_share_percent = 0;
          options.journal_segment_bytes = 64 << 10;
        }) {}

  // A cell of `founders` on disks of its own, from what replica 1 has.
  void recover(const std::vector<ReplicaId>& founders) {
    cell.world.host(ReplicaId(1)).boot([](const env::World&) { return std::shared_ptr<void>(); });
    const env::World old = cell.world.host(ReplicaId(1)).env();
    auto held = backup::read_held_state(old.files, old.files, {.undecided = true});
    ASSERT_TRUE(held) << held.error().message;
    EXPECT_TRUE(held->whole);
    const auto made = backup::begin_incarnation(*held->service, held->at, held->promised, held->engine, founders,
                                                old.clock, old.entropy);
    ASSERT_TRUE(made) << made.error().message;
    for (const ReplicaId id : founders) {
      const env::World fresh = again.host(id).env();
      ASSERT_TRUE(backup::make_data_directory(fresh.files, *made, id, *held->service, fresh.clock, {}));
      again.host(id).crash();
    }
    for (const ReplicaId id : founders) start(id, made->at.cell);
  }
  // Every configuration lists all three.
  void start(ReplicaId self, CellId id) {
    replica::Options options{.cell = id};
    options.engine = GetParam();
    options.consensus.self = self;
    for (const ReplicaId member : cell.ids) {
      options.consensus.members.push_back({.id = member, .voter = true});
      options.addresses[member].peers = {
          {sim::World::address(member.value, TestCell::kPeerPort).host, TestCell::kPeerPort}};
    }
    again.host(self).boot([options](const env::World& env) { return std::make_shared<TestProcess>(env, options); });
  }
  replica::Replica* at(ReplicaId id) { return again.host(id).process<TestProcess>().replica.get(); }
  bool serves(ReplicaId id) {
    return again.run_until([&] { return at(id) != nullptr && at(id)->serving(); }, Duration::seconds(10));
  }

  TestCell cell;
  sim::World again{8};
};

TEST_P(AfterTheLoss, TheThirdDiskMakesANewCellWithEveryWrite) {
  const ReplicaId master = cell.wait_for_master();
  ASSERT_TRUE(cell.write(master, replica::create("/n", "")));
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(cell.write(master, replica::set("/n", std::to_string(i))));
  ASSERT_TRUE(cell.converge());
  for (const ReplicaId id : cell.ids) cell.world.host(id).crash();

  recover({ReplicaId(1)});
  ASSERT_TRUE(serves(ReplicaId(1))) << at(ReplicaId(1))->status().waits_for;
  EXPECT_EQ(replica::data_at(*at(ReplicaId(1)), "/n"), "99");
  EXPECT_EQ(at(ReplicaId(1))->status().standing, replica::Standing::master);
}

TEST_P(AfterTheLoss, SeveralReplicasMayBeginIt) {
  const ReplicaId master = cell.wait_for_master();
  ASSERT_TRUE(cell.write(master, replica::create("/n", "kept")));
  ASSERT_TRUE(cell.converge());
  for (const ReplicaId id : cell.ids) cell.world.host(id).crash();

  recover({ReplicaId(3), ReplicaId(1), ReplicaId(2)});
  for (const ReplicaId id : cell.ids) {
    ASSERT_TRUE(serves(id)) << at(id)->status().waits_for;
    EXPECT_EQ(replica::data_at(*at(id), "/n"), "kept");
  }
}

INSTANTIATE_TEST_SUITE_P(Engines, AfterTheLoss,
                         ::testing::Values(consensus::EngineKind::paxos, consensus::EngineKind::raft),
                         [](const auto& test) { return std::string(consensus::to_string(test.param)); });

}  // namespace
}  // namespace conclave::cli
