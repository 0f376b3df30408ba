// Whole cells in which a replica starts with the data of another cell, or with an older copy of its own.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <memory>
#include <string>

#include "replica/testing/cell.h"
#include "storage/identity.h"
#include "storage/peer_progress.h"

namespace conclave::replica {
namespace admission_test {

using consensus::EngineKind;
using testing::HasSubstr;

constexpr ReplicaId kOne(1), kTwo(2), kThree(3), kFour(4);

class WrongData : public testing::TestWithParam<EngineKind> {
 protected:
  using Adjust = std::function<void(Options&)>;

  // Returns a cell that has `nodes` nodes with this prefix, and whose replicas have had time to exchange their
  // progress.
  static std::unique_ptr<TestCell> make(uint64_t seed, uint8_t replicas, const std::string& prefix, int nodes,
                                        const Adjust& adjust = {}) {
    auto made = std::make_unique<TestCell>(seed, replicas, [adjust](Options& options) {
      options.engine = GetParam();
      if (adjust) adjust(options);
    });
    made->world.run_for(Duration::seconds(5));
    fill(*made, prefix, nodes);
    made->world.run_for(Duration::seconds(3));
    return made;
  }
  static void fill(TestCell& into, const std::string& prefix, int nodes) {
    for (int n = 0; n < nodes; ++n) {
      const auto reply = into.write(master_of(into), create(prefix + std::to_string(n), "v"));
      ASSERT_TRUE(reply && reply->outcome.code == state::Code::ok);
    }
  }
  static ReplicaId master_of(TestCell& of) {
    const auto leads = [&](ReplicaId id) { return of.up(id) && of.at(id).role().role == consensus::Role::master; };
    const bool elected = of.world.run_until([&] { return std::ranges::any_of(of.ids, leads); }, Duration::seconds(10));
    CONCLAVE_ASSERT(elected);
    return *std::ranges::find_if(of.ids, leads);
  }
  static sim::DiskImage copy_of(TestCell& from, ReplicaId id) { return from.world.host(id).disk().image(); }

  void crash(ReplicaId id) { cell_->world.host(id).crash(sim::Crash::power_cut); }
  void restart(ReplicaId id) { cell_->world.host(id).restart(); }
  void restart_with(ReplicaId id, const sim::DiskImage& disk) {
    crash(id);
    cell_->world.host(id).disk().restore(disk);
    restart(id);
  }
  // Returns why the replica asks to be stopped, and stops it. Fails if it serves before.
  std::string stops(ReplicaId id) {
    bool served = false;
    cell_->world.run_until(
        [&] {
          served = served || cell_->at(id).serving();
          return cell_->process(id).fatal.has_value();
        },
        Duration::seconds(10));
    EXPECT_FALSE(served);
    const std::optional<Error> fatal = cell_->process(id).fatal;
    crash(id);
    return fatal && fatal->kind == ErrorKind::invalid_argument ? fatal->message : "it does not stop";
  }
  CellUid uid(ReplicaId id) { return cell_->at(id).status().cell_uid; }

  std::unique_ptr<TestCell> cell_;
};

INSTANTIATE_TEST_SUITE_P(Engines, WrongData, testing::Values(EngineKind::paxos, EngineKind::raft, EngineKind::zab),
                         [](const auto& engine) { return std::string(consensus::to_string(engine.param)); });

TEST_P(WrongData, AllReplicasHaveOneIdentityAndAnotherCellHasAnother) {
  cell_ = make(1, 3, "/a", 1, [](Options& options) {
    options.consensus.witness = options.consensus.self == kThree;
    options.consensus.members.back().witness = true;
  });
  const CellUid identity = uid(kOne);
  EXPECT_NE(identity, CellUid());
  EXPECT_EQ(uid(kTwo), identity);
  EXPECT_EQ(uid(kThree), identity) << "the witness";
  EXPECT_NE(make(2, 3, "/a", 1)->at(kOne).status().cell_uid, identity);

  for (const ReplicaId id : cell_->ids) crash(id);
  restart(kThree);
  EXPECT_EQ(uid(kThree), identity) << "from the disk alone";
}

TEST_P(WrongData, AReplicaOfAFormerCellStopsAndTheCellIsUnharmed) {
  const auto former = make(1, 3, "/former", 50);
  for (const ReplicaId id : {kOne, kTwo, kThree}) {
    cell_ = make(2, 3, "/present", 2);
    const CellUid identity = uid(id);
    restart_with(id, copy_of(*former, id));
    EXPECT_THAT(stops(id), testing::AllOf(HasSubstr("belongs to another cell"), HasSubstr(uid_text(identity)),
                                          HasSubstr("move its data directory away")));
    fill(*cell_, "/later", 1);
    EXPECT_EQ(data_at(cell_->at(master_of(*cell_)), "/present1"), "v");
    EXPECT_NE(data_at(cell_->at(master_of(*cell_)), "/former1"), "v");
  }
}

TEST_P(WrongData, TwoReplicasOfDifferentCellsElectNobodyAndSayWhy) {
  const auto former = make(1, 3, "/former", 50);
  cell_ = make(2, 3, "/present", 2);
  crash(kThree);
  restart_with(kTwo, copy_of(*former, kTwo));
  cell_->world.run_for(Duration::seconds(10));
  for (const ReplicaId id : {kOne, kTwo}) {
    EXPECT_FALSE(cell_->at(id).serving());
    EXPECT_FALSE(cell_->process(id).fatal) << "neither can know which one is right";
    EXPECT_THAT(cell_->at(id).status().waits_for, HasSubstr("belongs to another cell"));
  }
  restart(kThree);
  EXPECT_EQ(data_at(cell_->at(master_of(*cell_)), "/present1"), "v");
  EXPECT_THAT(stops(kTwo), HasSubstr("belongs to another cell"));
}

TEST_P(WrongData, ReplicasOfAnotherCellAtOtherAddressesDoNotStopAHealthyOne) {
  const auto former = make(1, 3, "/former", 5);
  cell_ = make(2, 3, "/present", 2, [](Options& options) {
    if (options.consensus.self != kOne) options.addresses[options.consensus.self].peers.front().host = "elsewhere";
  });
  const sim::DiskImage second = copy_of(*cell_, kTwo);
  for (const ReplicaId id : {kTwo, kThree}) restart_with(id, copy_of(*former, id));
  cell_->world.run_for(Duration::seconds(10));
  ASSERT_FALSE(cell_->process(kOne).fatal);
  EXPECT_FALSE(cell_->at(kOne).serving());
  EXPECT_THAT(cell_->at(kOne).status().waits_for, testing::Not(HasSubstr("another cell")));
  crash(kThree);
  restart_with(kTwo, second);
  EXPECT_EQ(data_at(cell_->at(master_of(*cell_)), "/present1"), "v");
}

TEST_P(WrongData, ACellOnTheEmptiedMachinesOfFormerVotersDoesNotStopThePromotedSpare) {
  const auto with_spare = [](Options& options) { options.consensus.members.back().voter = false; };
  const auto other = make(1, 4, "/other", 1, with_spare);
  cell_ = make(2, 4, "/present", 1, with_spare);
  std::vector<consensus::Member> members = cell_->at(kOne).membership().members;
  for (consensus::Member& member : members) member.voter = member.id != kOne;
  ASSERT_TRUE(cell_->at(master_of(*cell_)).change_members({.members = members, .addresses = {}}));
  cell_->world.run_for(Duration::seconds(5));
  ASSERT_TRUE(cell_->at(kFour).membership().is_voter(kFour));
  for (const ReplicaId id : {kOne, kTwo, kThree}) restart_with(id, copy_of(*other, id));
  cell_->world.run_for(Duration::seconds(10));
  EXPECT_FALSE(cell_->process(kFour).fatal);
}

TEST_P(WrongData, ACellThatCommittedNothingIsKnownByItsFounders) {
  TestCell former(1, 3, [](Options& options) { options.engine = GetParam(); });
  ASSERT_TRUE(former.world.run_until([&] { return former.at(kTwo).membership().version != 0; }, Duration::seconds(5)));
  ASSERT_EQ(former.at(kTwo).status().cell_uid, CellUid());
  cell_ = make(2, 3, "/present", 2);
  restart_with(kTwo, copy_of(former, kTwo));
  EXPECT_THAT(stops(kTwo), HasSubstr("belongs to another cell"));
}

TEST_P(WrongData, ALeftoverCellOfOneNeverServesBesideTheConfiguredCell) {
  const auto installed = make(1, 1, "/alone", 1);
  cell_ = make(2, 3, "/present", 2);
  restart_with(kOne, copy_of(*installed, kOne));
  EXPECT_THAT(stops(kOne), HasSubstr("belongs to another cell"));
}

TEST_P(WrongData, ACellOfOneStillGrowsIntoItsConfiguration) {
  const auto installed = make(1, 1, "/alone", 1);
  cell_ = std::make_unique<TestCell>(2, 3, [](Options& options) { options.engine = GetParam(); });
  restart_with(kOne, copy_of(*installed, kOne));
  ASSERT_EQ(master_of(*cell_), kOne);
  WantedMembers wanted{.members = {{.id = kOne}, {.id = kTwo}, {.id = kThree}}, .addresses = {}};
  for (const ReplicaId id : cell_->ids) {
    wanted.addresses[id].peers = {{sim::World::address(id.value, TestCell::kPeerPort).host, TestCell::kPeerPort}};
  }
  ASSERT_TRUE(cell_->at(kOne).change_members(wanted));
  cell_->world.run_for(Duration::seconds(10));
  EXPECT_EQ(cell_->at(kThree).membership().voters().size(), 3U);
  EXPECT_EQ(data_at(cell_->at(kThree), "/alone0"), "v");
  EXPECT_EQ(uid(kThree), installed->at(kOne).status().cell_uid);
}

TEST_P(WrongData, AddingAReplicaOfAnotherCellFailsAtOnce) {
  const auto former = make(1, 4, "/former", 5);
  cell_ = make(2, 4, "/present", 2, [](Options& options) {
    if (options.consensus.self != kFour) options.consensus.members.resize(3);
  });
  restart_with(kFour, copy_of(*former, kFour));
  WantedMembers wanted{.members = {{.id = kOne}, {.id = kTwo}, {.id = kThree}, {.id = kFour}}, .addresses = {}};
  wanted.addresses[kFour].peers = {{sim::World::address(4, TestCell::kPeerPort).host, TestCell::kPeerPort}};
  Replica& master = cell_->at(master_of(*cell_));
  ASSERT_TRUE(master.change_members(wanted));
  cell_->world.run_for(Duration::seconds(3));
  EXPECT_THAT(master.status().member_change, HasSubstr("failed: replica 4 has the data of another cell"));
  EXPECT_EQ(master.membership().voters().size(), 3U);
}

TEST_P(WrongData, SnapshotsAndJournalOfDifferentCellsAreRefused) {
  cell_ = make(2, 1, "/present", 30, [](Options& options) { options.snapshot_entries = 10; });
  const env::World env = cell_->process(kOne).world;
  auto identity = storage::open_identity(env.files, storage::kJournalDirectory, CellId(42), kOne, env.entropy).value();
  identity.uid = CellUid(7);
  ASSERT_TRUE(storage::save_identity(env.files, storage::kJournalDirectory, identity));
  crash(kOne);
  restart(kOne);
  ASSERT_TRUE(cell_->process(kOne).refused);
  EXPECT_THAT(cell_->process(kOne).refused->message, HasSubstr("belong to different cells"));
}

TEST_P(WrongData, AnOlderCopyIsRefusedEvenIfItLacksOneWrite) {
  cell_ = make(2, 3, "/before", 2);
  const ReplicaId follower = cell_->follower();
  const sim::DiskImage older = copy_of(*cell_, follower);
  fill(*cell_, "/after", 1);
  cell_->world.run_for(Duration::millis(50));
  restart_with(follower, older);
  EXPECT_THAT(stops(follower), testing::AllOf(HasSubstr("older copy"), HasSubstr("conclave member replace")));

  for (const ReplicaId id : cell_->ids) crash(id);
  restart(follower);
  ASSERT_TRUE(cell_->process(follower).refused) << "also when nobody is there who knows";
  EXPECT_THAT(cell_->process(follower).refused->message, HasSubstr("older copy"));
}

TEST_P(WrongData, AnOlderCopyIsRefusedAfterTheReplicaRanOnAnEmptyDisk) {
  cell_ = make(2, 3, "/before", 2);
  const ReplicaId follower = cell_->follower();
  const sim::DiskImage older = copy_of(*cell_, follower);
  fill(*cell_, "/after", 5);
  cell_->world.run_for(Duration::seconds(3));
  restart_with(follower, {});
  cell_->world.run_for(Duration::seconds(5));
  ASSERT_EQ(data_at(cell_->at(follower), "/after4"), "v");
  restart_with(follower, older);
  EXPECT_THAT(stops(follower), HasSubstr("older copy"));
}

// The last writes are on the master and on the replica that is rolled back. The third replica lacks them, has been
// restarted, and only remembers that the other one was further than it is now.
TEST_P(WrongData, AnOlderCopyDoesNotHelpToLoseWritesWhileTheMasterIsDown) {
  cell_ = make(2, 3, "/before", 2);
  const ReplicaId master = master_of(*cell_);
  const ReplicaId restored = cell_->follower();
  const ReplicaId behind(static_cast<uint8_t>(6 - master.value - restored.value));
  const sim::DiskImage older = copy_of(*cell_, restored);
  fill(*cell_, "/seen", 5);
  cell_->world.run_for(Duration::seconds(15));
  crash(behind);
  fill(*cell_, "/last", 5);
  crash(master);
  restart_with(restored, older);
  restart(behind);
  EXPECT_THAT(stops(restored), HasSubstr("older copy"));
  restart(master);
  EXPECT_EQ(data_at(cell_->at(master_of(*cell_)), "/last4"), "v");
}

TEST_P(WrongData, ACurrentCopyALostDiskAndDamagedMarksAreNotRefused) {
  cell_ = make(2, 3, "/before", 20);
  cell_->world.run_for(Duration::seconds(15));
  const ReplicaId follower = cell_->follower();
  crash(follower);
  const sim::DiskImage current = copy_of(*cell_, follower);
  fill(*cell_, "/after", 5);
  restart_with(follower, current);
  EXPECT_TRUE(cell_->converge());
  crash(follower);
  ASSERT_TRUE(cell_->world.host(follower).disk().corrupt(storage::kPeerProgressFile, 30, 0x40));
  restart(follower);
  cell_->world.run_for(Duration::seconds(3));
  for (const ReplicaId id : cell_->ids) EXPECT_FALSE(cell_->process(id).fatal);
  restart_with(follower, {});
  cell_->world.run_for(Duration::seconds(3));
  EXPECT_FALSE(cell_->process(follower).fatal);
  EXPECT_EQ(data_at(cell_->at(follower), "/after4"), "v");
}

}  // namespace admission_test
}  // namespace conclave::replica
