#include "replica/ranks.h"

#include <gtest/gtest.h>

#include "replica/testing/cell.h"

namespace conclave::replica {
namespace ranks_test {

constexpr Duration kWait = Duration::seconds(2);
constexpr ReplicaId kOne(1), kTwo(2), kThree(3);

// Replica 1 is the master, with rank 1.
class RanksOfAMaster : public testing::Test {
 protected:
  RanksOfAMaster() {
    engine.membership_firm = true;
    engine.peers = {{.id = kTwo}, {.id = kThree}};
    members.members = {{.id = kOne}, {.id = kTwo}, {.id = kThree}};
    ranks.on_master(kOne, now);
  }
  // The cell is under load. Returns how long it takes until the master hands over; nothing: not within an hour.
  std::optional<Duration> run(const std::map<ReplicaId, uint32_t>& told, uint64_t behind = 10) {
    for (const Instant begun = now; now - begun < Duration::seconds(3600); now = now + Ranks::kInterval) {
      engine.committed = Index(engine.committed.value + 1000);
      for (auto& peer : engine.peers)
        peer.match = Index(engine.committed.value - std::min(behind, engine.committed.value));
      for (const auto& [id, rank] : told) ranks.heard(id, rank, now);
      chosen = ranks.successor(engine, members, now);
      if (chosen) return now - begun;
    }
    return std::nullopt;
  }

  Instant now{0};
  Ranks ranks{1, kWait};
  consensus::EngineStatus engine;
  consensus::Membership members;
  std::optional<ReplicaId> chosen;
};

TEST_F(RanksOfAMaster, TheHighestGetsTheMastershipAfterTheWait) {
  EXPECT_EQ(run({{kTwo, 2}, {kThree, 3}}), kWait);
  EXPECT_EQ(chosen, kThree);
}

TEST_F(RanksOfAMaster, NeitherAnEqualRankNorALaggardNorAnObserverGetsIt) {
  EXPECT_EQ(run({{kTwo, 1}, {kThree, 0}}), std::nullopt);
  EXPECT_EQ(run({{kTwo, 2}}, 1500), std::nullopt);
  members.members[1].voter = false;
  EXPECT_EQ(run({{kTwo, 2}}), std::nullopt);
}

TEST_F(RanksOfAMaster, AVoterThatHasFallenSilentDoesNotGetIt) {
  ranks.heard(kTwo, 2, now);
  EXPECT_EQ(run({}), std::nullopt);
}

TEST_F(RanksOfAMaster, NothingIsHandedOverWhileTheMembersChange) {
  engine.membership_firm = false;
  EXPECT_EQ(run({{kTwo, 2}}), std::nullopt);
}

TEST_F(RanksOfAMaster, TheWaitDoublesWithEachLossOfTheMastershipAndIsForgottenAfterAnHour) {
  for (const int64_t times : {1, 1, 2, 4, 8, 16, 32, 64, 128, 128}) {
    EXPECT_EQ(run({{kTwo, 2}}), kWait * times);
    ranks.on_master(kTwo, now);
    ranks.on_master(kOne, now);
  }
  ASSERT_EQ(run({}), std::nullopt);
  EXPECT_EQ(run({{kTwo, 2}}), kWait);
}

TEST_F(RanksOfAMaster, AHandOverThatDoesNotHappenIsTriedLessAndLessOften) {
  ASSERT_TRUE(run({{kTwo, 2}}));
  Duration before;
  for (int attempt = 0; attempt < 6; ++attempt) {
    const auto waited = run({{kTwo, 2}});
    ASSERT_TRUE(waited);
    EXPECT_GT(*waited, before);
    before = *waited;
  }
}

// Each replica has its number as its rank.
TestCell ranked_cell(uint64_t seed, consensus::EngineKind engine = consensus::EngineKind::paxos) {
  return TestCell(seed, 3, [engine](Options& options) {
    options.engine = engine;
    options.rank = options.consensus.self.value;
    options.rank_wait = kWait;
  });
}

bool becomes_master(TestCell& cell, ReplicaId id, Duration limit = Duration::seconds(6)) {
  return cell.world.run_until([&] { return cell.master() == id; }, limit);
}

TEST(RankedCell, CH_92_TheMastershipGoesToTheHighestRankThatRunsAndStaysThere) {
  for (const auto engine : {consensus::EngineKind::paxos, consensus::EngineKind::raft, consensus::EngineKind::zab}) {
    TestCell cell = ranked_cell(7, engine);
    ASSERT_TRUE(becomes_master(cell, kThree));
    cell.world.host(3).crash();
    ASSERT_TRUE(becomes_master(cell, kTwo));
    ASSERT_TRUE(cell.write(kTwo, create("/a")));
    cell.world.host(3).restart();
    ASSERT_TRUE(becomes_master(cell, kThree));
    EXPECT_EQ(data_at(cell.at(3), "/a"), "");
    const std::string ballot = cell.at(3).status().ballot;
    cell.world.run_for(Duration::seconds(20));
    EXPECT_EQ(cell.at(3).status().ballot, ballot);
  }
}

TEST(RankedCell, AMasterThatStopsHandsOverToTheNextRankAndDoesNotGetItBack) {
  TestCell cell(8, 3, [](Options& options) {
    options.rank = std::array{2U, 1U, 3U}[options.consensus.self.value - 1];
    options.rank_wait = kWait;
  });
  ASSERT_TRUE(becomes_master(cell, kThree));
  cell.world.run_for(Duration::seconds(1));
  cell.at(3).stop(Duration::seconds(2), [] {});
  ASSERT_TRUE(becomes_master(cell, kOne, Duration::millis(500)));
  EXPECT_FALSE(becomes_master(cell, kThree));
}

TEST(RankedCell, AReplicaOfAnEarlierReleaseIsNotSentARank) {
  TestCell cell = ranked_cell(9);
  for (const ReplicaId id : cell.ids) {
    dynamic_cast<sim::Peers&>(cell.process(id).world.peers).set_features(~uint64_t{env::kHearsRanks});
  }
  size_t ranks = 0;
  cell.world.listen_to_peers([&ranks](auto /*from*/, auto /*to*/, BytesView frame) {
    if (frame[1] == wire::peer::Rank::kType) ++ranks;
  });
  const ReplicaId master = cell.wait_for_master();
  cell.world.run_for(Duration::seconds(10));
  EXPECT_EQ(ranks, 0U);
  EXPECT_EQ(cell.master(), master);
}

}  // namespace ranks_test
}  // namespace conclave::replica
