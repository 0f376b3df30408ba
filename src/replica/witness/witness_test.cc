// Cells of two full replicas and a witness, on every engine.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>

#include "replica/testing/cell.h"

namespace conclave::replica {
namespace witness_test {

using consensus::EngineKind;
using testing::HasSubstr;

constexpr ReplicaId kOne(1), kTwo(2), kWitness(3), kFour(4);
constexpr uint64_t kLogBytes = 20'000;
constexpr size_t kDataBytes = 1000;

// Replicas 1 to 3 are the founders. Replica 4, if there is one, waits to be added.
class WitnessCell : public testing::TestWithParam<EngineKind> {
 protected:
  void begin(ReplicaId witness = kWitness, uint8_t replicas = 3) {
    cell = std::make_unique<TestCell>(5, replicas, [witness](Options& options) { configure(options, witness); });
    ASSERT_TRUE(elects());
    first = master();
    other = first == kOne ? kTwo : kOne;
    ASSERT_TRUE(cell->write(first, create("/a")));
    cell->world.run_for(Duration::seconds(2));
  }
  static void configure(Options& options, ReplicaId witness) {
    options.engine = GetParam();
    options.witness_log_bytes = kLogBytes;
    options.log_bytes_in_memory = 2 * kLogBytes;
    options.consensus.witness = options.consensus.self == witness;
    if (options.consensus.self != kFour) options.consensus.members.resize(3);
    for (consensus::Member& member : options.consensus.members) member.witness = member.id == witness;
  }

  // 0: there is none. Fails if it is a witness.
  ReplicaId master() {
    for (const ReplicaId id : cell->ids) {
      if (!cell->up(id) || cell->at(id).role().role != consensus::Role::master) continue;
      EXPECT_FALSE(cell->at(id).status().witness);
      return id;
    }
    return {};
  }
  bool holds_soon(const std::function<bool()>& condition) {
    return cell->world.run_until(condition, Duration::seconds(10));
  }
  bool elects() {
    return holds_soon([this] { return master() != ReplicaId(); });
  }
  // Returns the last value.
  std::string write(ReplicaId at, int count) {
    std::string value;
    for (int n = 0; n < count; ++n) {
      value = std::to_string(++writes_) + std::string(kDataBytes, '.');
      const auto reply = cell->write(at, set("/a", value));
      EXPECT_TRUE(reply && reply->outcome.code == state::Code::ok);
    }
    return value;
  }
  void crash(ReplicaId id) { cell->world.host(id).crash(sim::Crash::power_cut); }
  void restart(ReplicaId id) { cell->world.host(id).restart(); }
  Status status(ReplicaId id) { return cell->at(id).status(); }
  // Is what the new master has that value?
  testing::AssertionResult goes_on_with(const std::string& value) {
    if (!elects()) return testing::AssertionFailure() << "no master";
    const std::string found = data_at(cell->at(master()), "/a");
    if (found != value) return testing::AssertionFailure() << "an acknowledged write is lost: " << found.substr(0, 8);
    write(master(), 1);
    return testing::AssertionSuccess();
  }
  Result<> want(std::vector<consensus::Member> members) {
    WantedMembers wanted{.members = std::move(members), .addresses = {}};
    wanted.addresses[kFour].peers = {{sim::World::address(kFour.value, TestCell::kPeerPort).host, TestCell::kPeerPort}};
    return cell->at(master()).change_members(std::move(wanted));
  }

  std::unique_ptr<TestCell> cell;
  ReplicaId first, other;  // the first master, and the other full replica

 private:
  int writes_ = 0;
};

INSTANTIATE_TEST_SUITE_P(Engines, WitnessCell, testing::ValuesIn(consensus::engine_kinds()),
                         [](const auto& engine) { return std::string(consensus::to_string(engine.param)); });

TEST_P(WitnessCell, HasNoTreeServesNobodyAndKeepsAShortLog) {
  begin();
  write(first, 300);
  cell->world.run_for(Duration::seconds(2));
  const Status witness = status(kWitness);
  EXPECT_EQ(witness.applied, status(first).applied);
  EXPECT_EQ(witness.master, first);
  EXPECT_EQ(witness.zxid, Zxid());
  EXPECT_FALSE(cell->at(kWitness).serving());
  EXPECT_GE(witness.witness_log_bytes, kLogBytes);
  EXPECT_LT(witness.witness_log_bytes, kLogBytes * 3 / 2);
  EXPECT_LT(witness.last - cell->at(kWitness).figures().engine.first_in_memory, 30U);
  EXPECT_THAT(cell->at(first).hand_over(kWitness).error().message, HasSubstr("is a witness"));
  std::optional<Error> refusal;
  cell->at(kWitness).copy_state([&](auto copy) { refusal = copy ? std::nullopt : std::optional(copy.error()); });
  EXPECT_TRUE(holds_soon([&] { return refusal.has_value(); }));
}

TEST_P(WitnessCell, ItsLogBringsTheOtherReplicaUpToDateAlsoAfterARestart) {
  begin();
  write(first, 100);
  cell->world.run_for(Duration::seconds(2));
  crash(other);
  const std::string last = write(first, 10);
  crash(first);
  crash(kWitness);
  restart(kWitness);
  restart(other);
  EXPECT_TRUE(goes_on_with(last));
}

TEST_P(WitnessCell, NoMasterLacksAnAcknowledgedWriteThatTheWitnessDoesNotKnowToBeCommitted) {
  begin();
  crash(other);
  const std::string last = write(first, 1);
  crash(first);
  crash(kWitness);
  restart(other);
  restart(kWitness);
  EXPECT_TRUE(goes_on_with(last));
}

TEST_P(WitnessCell, WaitsAndSaysWhyIfTheOtherReplicaIsBehindItsLog) {
  begin();
  crash(other);
  cell->world.run_for(Duration::seconds(3));
  const std::string last = write(first, 100);
  crash(first);
  restart(other);
  EXPECT_FALSE(elects());
  for (const ReplicaId id : {other, kWitness}) {
    EXPECT_THAT(status(id).waits_for, HasSubstr("replica " + to_string(other) + " lacks committed entries"));
    EXPECT_EQ(status(id).master, ReplicaId());
    EXPECT_FALSE(status(id).outside);
    EXPECT_FALSE(cell->at(id).serving());
  }
  restart(first);
  EXPECT_TRUE(goes_on_with(last));
  EXPECT_TRUE(holds_soon([&] { return status(other).waits_for.empty() && status(kWitness).waits_for.empty(); }));
}

// In the other engines a replica that is behind gets no pre-votes, and so keeps nobody from campaigning.
TEST(TwoWitnesses, APaxosCandidateBehindTheirLogsCatchesUpFromAFullReplica) {
  std::map<ReplicaId, Options> options_of;
  TestCell cell(5, 4, [&](Options& options) {
    options.witness_log_bytes = kLogBytes;
    options.consensus.witness = options.consensus.self >= kWitness;
    for (consensus::Member& member : options.consensus.members) member.witness = member.id >= kWitness;
    options_of.emplace(options.consensus.self, options);
  });
  const auto leads = [&](ReplicaId id) { return cell.at(id).role().role == consensus::Role::master; };
  ASSERT_TRUE(cell.world.run_until([&] { return leads(kOne) || leads(kTwo); }, Duration::seconds(10)));
  cell.world.run_for(Duration::seconds(1));
  const ReplicaId ahead = leads(kOne) ? kOne : kTwo, behind = ahead == kOne ? kTwo : kOne;
  ASSERT_TRUE(cell.write(ahead, create("/a")));
  cell.world.host(behind).crash();
  cell.world.run_for(Duration::seconds(3));
  for (int n = 0; n < 100; ++n) ASSERT_TRUE(cell.write(ahead, set("/a", std::string(kDataBytes, '.'))));
  cell.world.run_for(Duration::seconds(1));
  Options patient = options_of.at(ahead);
  patient.consensus.election_timeout_max = Duration::seconds(3600);
  cell.world.host(ahead).crash();
  cell.world.host(ahead).boot([patient](const env::World& env) { return std::make_shared<TestProcess>(env, patient); });
  cell.world.host(behind).restart();
  EXPECT_TRUE(cell.world.run_until([&] { return leads(behind); }, Duration::seconds(30)));
}

// W1. One entry is longer than the witness's log, and nothing is written after it.
TEST_P(WitnessCell, TheOnlyFullReplicaIsElectedAgainAfterAPowerCut) {
  begin();
  crash(other);
  cell->world.run_for(Duration::seconds(3));
  const std::string last(2 * kLogBytes, 'x');
  cell->at(first).submit(set("/a", std::string(2 * kLogBytes, 'w')), [](const Reply&) {});
  ASSERT_TRUE(cell->write(first, set("/a", last)));
  cell->world.run_for(Duration::millis(5));
  crash(first);
  restart(first);
  EXPECT_TRUE(goes_on_with(last));
}

// W2
TEST_P(WitnessCell, KeepsMoreForAReplicaWithASlowDiskUpToABound) {
  begin();
  cell->world.host(other).disk().stall();
  write(first, 100);
  cell->world.run_for(Duration::seconds(3));
  EXPECT_GT(status(kWitness).witness_log_bytes, 100 * kDataBytes);
  write(first, 400);
  cell->world.run_for(Duration::seconds(3));
  EXPECT_LT(status(kWitness).witness_log_bytes, 2 * kLogBytes);
}

TEST_P(WitnessCell, KeepsNoMoreForAReplicaWithASlowDiskThanFitsItsOwnDisk) {
  constexpr uint64_t kDiskBytes = 16 << 20;
  cell = std::make_unique<TestCell>(5, 3, [](Options& options) {
    configure(options, kWitness);
    options.witness_log_bytes = kDiskBytes / 8;
    if (options.consensus.witness) options.disk_bytes = kDiskBytes;
  });
  ASSERT_TRUE(elects());
  first = master();
  ASSERT_TRUE(cell->write(first, create("/a")));
  cell->world.host(first == kOne ? kTwo : kOne).disk().stall();
  for (int count = 0; count < 200; ++count) {
    const auto reply = cell->write(first, set("/a", std::string(100'000, '.')));
    ASSERT_TRUE(reply && reply->outcome.code == state::Code::ok) << "write " << count;
    cell->world.run_for(Duration::millis(50));
  }
}

TEST_P(WitnessCell, OneThatIsFarBehindGetsNoSnapshotAndVotesAgain) {
  begin();
  crash(kWitness);
  write(first, 400);
  cell->world.run_for(Duration::seconds(1));
  size_t of_snapshots = 0;
  cell->world.listen_to_peers([&](auto /*from*/, auto /*to*/, BytesView frame) {
    if (env::channel_of(frame) == env::Channel::snapshots) ++of_snapshots;
  });
  restart(kWitness);
  ASSERT_TRUE(holds_soon([&] { return cell->up(kWitness) && status(kWitness).applied == status(first).applied; }));
  EXPECT_EQ(status(kWitness).witness_log_bytes, 0U);
  const std::string last = write(first, 1);
  cell->world.run_for(Duration::millis(100));
  crash(first);
  EXPECT_TRUE(goes_on_with(last));
  EXPECT_EQ(of_snapshots, 0U);
}

TEST_P(WitnessCell, AMasterThatStopsHandsOverToTheFullReplica) {
  begin();
  cell->at(first).stop(Duration::seconds(2), [] {});
  EXPECT_TRUE(cell->world.run_until([&] { return master() == other; }, Duration::millis(100)));
}

TEST_P(WitnessCell, ADiskKeepsItsRole) {
  begin();
  for (const ReplicaId id : {other, kWitness}) {
    const env::World world = cell->process(id).world;
    cell->process(id).replica.reset();
    Options options{.cell = CellId(42), .engine = GetParam()};
    options.consensus.self = id;
    options.consensus.witness = id != kWitness;
    const auto opened = Replica::open(world, options);
    ASSERT_FALSE(opened);
    EXPECT_THAT(opened.error().message, HasSubstr(id == kWitness ? "data of a witness" : "data of a full replica"));
  }
}

TEST_P(WitnessCell, TakesThePlaceOfAFullReplica) {
  begin(kFour, 4);
  const std::string last = write(first, 200);
  ASSERT_TRUE(want({{.id = kOne}, {.id = kTwo}, {.id = kFour, .witness = true}}));
  ASSERT_TRUE(holds_soon([&] {
    const consensus::Membership& now = cell->at(kFour).membership();
    return now.is_voter(kFour) && !now.concerns(ReplicaId(3)) && master() != ReplicaId() && master() != ReplicaId(3);
  }));
  cell->world.run_for(Duration::seconds(2));
  crash(ReplicaId(3));
  crash(master());
  EXPECT_TRUE(goes_on_with(last));
}

TEST_P(WitnessCell, OneThatIsAddedAsAFullReplicaGetsNoVote) {
  begin(kFour, 4);
  ASSERT_TRUE(want({{.id = kOne}, {.id = kTwo}, {.id = ReplicaId(3)}, {.id = kFour}}));
  ASSERT_TRUE(holds_soon([&] { return status(first).member_change.starts_with("failed"); }));
  EXPECT_THAT(status(first).member_change, HasSubstr("4 is a witness, not a full replica"));
  EXPECT_FALSE(cell->at(first).membership().is_voter(kFour));
}

TEST_P(WitnessCell, MembershipsThatMakeNoSenseAreRefused) {
  begin();
  const consensus::Member witness{.id = kWitness, .witness = true};
  const auto why = [&](std::vector<consensus::Member> members) {
    const auto taken = want(std::move(members));
    return taken ? "taken" : taken.error().message;
  };
  EXPECT_THAT(why({witness}), HasSubstr("majority"));
  EXPECT_THAT(why({{.id = kOne}, witness, {.id = kFour, .witness = true}}), HasSubstr("majority"));
  EXPECT_THAT(why({{.id = kOne}, {.id = kTwo}, {.id = kWitness}}), HasSubstr("would change"));
  EXPECT_THAT(why({{.id = kOne}, {.id = kTwo, .witness = true}}), HasSubstr("would change"));
  EXPECT_THAT(why({{.id = kOne}, {.id = kWitness, .voter = false, .witness = true}}), HasSubstr("would not vote"));
}

}  // namespace witness_test
}  // namespace conclave::replica
