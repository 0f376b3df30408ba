// Whole cells in which the state of a replica becomes wrong.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "replica/testing/cell.h"
#include "state/service/scrub/tampering.h"

namespace conclave::replica {
namespace {

using consensus::EngineKind;
using state::Tampering;
using testing::HasSubstr;
using Field = Tampering::Field;
using Verdict = DigestStatus::Verdict;

constexpr Duration kLong = Duration::seconds(30);

class Digests : public testing::TestWithParam<EngineKind> {
 protected:
  void found(uint8_t replicas, const std::function<void(Options&)>& adjust = {}) {
    cell = std::make_unique<TestCell>(7, replicas, [&](Options& options) {
      options.engine = GetParam();
      options.digests.interval = Duration::millis(100);
      options.digests.scrub_period = Duration::millis(500);
      if (adjust) adjust(options);
    });
    master = cell->wait_for_master();
    ASSERT_TRUE(cell->write(master, create("/still", "right")));
    ASSERT_TRUE(cell->write(master, create("/busy")));
    ASSERT_TRUE(cell->converge());
  }
  DigestStatus of(ReplicaId id) { return cell->at(id).status().digests; }
  void flip(ReplicaId id) { Tampering(cell->at(id).state()).flip("/still", Field::data, 1); }
  void misapply(ReplicaId id) { Tampering(cell->at(id).state()).misapply("/still", Field::data, 1); }
  bool until(const std::function<bool()>& reached) { return cell->world.run_until(reached, kLong); }
  bool heals(ReplicaId id, uint64_t times = 1) {
    return until([&] { return of(id).heals == times && cell->at(id).serving(); }) &&
           data_at(cell->at(id), "/still") == "right";
  }
  // Writes at `id` without a pause until `reached`; all writes succeed.
  void write_until(ReplicaId id, const std::function<bool()>& reached) {
    for (const Instant end = cell->world.now() + kLong; !reached();) {
      ASSERT_LT(cell->world.now(), end);
      const auto reply = cell->write(id, set("/busy", std::to_string(++writes)));
      ASSERT_TRUE(reply && reply->outcome.code == state::Code::ok);
    }
  }
  void expect_all_sound() {
    ASSERT_TRUE(cell->converge());
    cell->world.run_for(Duration::seconds(2));
    for (const ReplicaId id : cell->ids) {
      EXPECT_EQ(of(id).verdict, Verdict::sound);
      EXPECT_EQ(of(id).confirmed, cell->at(id).status().applied);
      EXPECT_EQ(data_at(cell->at(id), "/still"), "right");
    }
  }
  ReplicaId other_than(ReplicaId a, ReplicaId b = {}) {
    return *std::ranges::find_if(cell->ids, [&](ReplicaId id) { return id != a && id != b; });
  }
  // Nothing reaches this replica on the channel, until it is started again.
  void deafen(ReplicaId id, env::Channel channel) { cell->process(id).world.peers.open(channel, nullptr); }

  std::unique_ptr<TestCell> cell;
  ReplicaId master;
  int writes = 0;
};

TEST_P(Digests, AFollowerHealsUnderLoad) {
  found(3);
  const ReplicaId victim = cell->follower();
  flip(victim);
  write_until(master, [&] { return of(victim).heals == 1; });
  EXPECT_THAT(of(victim).why, HasSubstr("memory is corrupt"));
  EXPECT_THAT(of(victim).kept, HasSubstr("wrong-states/"));
  expect_all_sound();
  EXPECT_EQ(cell->master(), master);
  EXPECT_EQ(of(victim).differences, 1U);
  EXPECT_EQ(of(master).differences, 0U);
}

// B51
TEST_P(Digests, AMasterThatIsOutvotedHandsOverAndHeals) {
  found(3);
  misapply(master);
  write_until(cell->follower(), [&] { return of(master).heals == 1; });
  EXPECT_THAT(of(master).why, HasSubstr(", but replicas"));
  expect_all_sound();
  EXPECT_NE(cell->master(), master);
}

TEST_P(Digests, AnIdleCellHealsAndAStartFindsTheRightSnapshot) {
  found(3);
  const ReplicaId victim = cell->follower();
  cell->at(other_than(master, victim)).copy_state([](const auto&) {});
  cell->world.run_for(Duration::seconds(1));
  misapply(victim);
  cell->at(victim).copy_state([](const auto&) {});  // of the same index, and newer
  ASSERT_TRUE(heals(victim));
  cell->world.host(victim).crash(sim::Crash::power_cut);
  cell->world.host(victim).restart();
  expect_all_sound();
  EXPECT_EQ(of(victim).differences, 0U);
}

TEST_P(Digests, AReplicaThatHealsServesNobodyAndKeepsItsVote) {
  found(3);
  const ReplicaId victim = cell->follower();
  deafen(victim, env::Channel::snapshots);
  misapply(victim);
  ASSERT_TRUE(until([&] { return cell->at(victim).healing(); }));
  cell->world.host(other_than(master, victim)).crash(sim::Crash::kill);
  write_until(master, [&] { return writes == 20; });
  EXPECT_FALSE(cell->at(victim).serving());
  std::optional<ErrorKind> refused;
  cell->at(victim).copy_state(
      [&](const auto& copy) { refused = copy ? std::nullopt : std::optional(copy.error().kind); });
  EXPECT_TRUE(until([&] { return refused == ErrorKind::unavailable; }));
}

TEST_P(Digests, TwoVotersThatDifferSaySoAndGoOn) {
  found(2);
  const ReplicaId victim = cell->follower();
  misapply(victim);
  write_until(master,
              [&] { return of(master).verdict == Verdict::disputed && of(victim).verdict == Verdict::disputed; });
  EXPECT_TRUE(cell->at(victim).serving());
  EXPECT_EQ(of(victim).differences + of(master).differences, 0U);
}

TEST_P(Digests, DamageNeedsNoMajority) {
  found(2);
  flip(master);
  EXPECT_TRUE(heals(master));
}

TEST_P(Digests, TwoOfThreeHealFromTheThird) {
  found(3);
  const ReplicaId second = cell->follower();
  flip(master);
  flip(second);
  EXPECT_TRUE(heals(master));
  EXPECT_TRUE(heals(second));
  expect_all_sound();
}

TEST_P(Digests, ASnapshotOfDamagedMemoryIsNotKept) {
  found(1, [](Options& options) { options.digests.scrub_period = Duration::seconds(3600); });
  flip(master);
  std::optional<bool> copied;
  cell->at(master).copy_state([&](const auto& copy) { copied = copy.has_value(); });
  ASSERT_TRUE(until([&] { return cell->process(master).fatal.has_value(); }));
  EXPECT_EQ(copied, false);
  EXPECT_TRUE(cell->at(master).figures().snapshots.empty());
  EXPECT_THAT(cell->process(master).fatal->message, HasSubstr("there is no other voter to copy the state from"));
  cell->world.host(master).crash(sim::Crash::kill);
  cell->world.host(master).restart();
  expect_all_sound();
}

TEST_P(Digests, AmongReplicasOfAnEarlierReleaseADamagedOneStops) {
  found(3, [](Options& options) {
    options.digests.compare = options.consensus.self == ReplicaId(1);
    options.digests.patience = Duration::seconds(2);
  });
  flip(ReplicaId(1));
  ASSERT_TRUE(until([&] { return cell->process(ReplicaId(1)).fatal.has_value(); }));
  EXPECT_THAT(cell->process(ReplicaId(1)).fatal->message,
              HasSubstr("after waiting 2 s for a healthy replica to copy the state from"));
}

TEST_P(Digests, AReplicaThatKeepsGoingWrongPauses) {
  found(3, [](Options& options) {
    options.digests.heals_max = 2;
    options.digests.heals_window = Duration::seconds(20);
    options.digests.patience = Duration::seconds(2);
  });
  const ReplicaId victim = cell->follower();
  for (uint64_t times = 1; times <= 2; ++times) {
    flip(victim);
    ASSERT_TRUE(heals(victim, times));
  }
  flip(victim);
  cell->world.run_for(Duration::seconds(10));
  EXPECT_THAT(of(victim).waits_for, HasSubstr("replaced 2 times within 20 s"));
  EXPECT_TRUE(heals(victim, 3));
  EXPECT_FALSE(cell->process(victim).fatal);
}

TEST_P(Digests, WithoutHealingItIsOnlyReported) {
  found(3, [](Options& options) { options.digests.heal = false; });
  misapply(master);
  write_until(master, [&] { return of(master).verdict == Verdict::differs; });
  cell->world.run_for(Duration::seconds(2));
  EXPECT_EQ(cell->master(), master);
  EXPECT_EQ(of(cell->follower()).verdict, Verdict::sound);
}

INSTANTIATE_TEST_SUITE_P(Engines, Digests, testing::Values(EngineKind::paxos, EngineKind::raft, EngineKind::zab),
                         [](const auto& engine) { return std::string(consensus::to_string(engine.param)); });

}  // namespace
}  // namespace conclave::replica
