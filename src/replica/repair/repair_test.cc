// Automatic repair in whole cells. The simulator's profile `repair` adds random faults.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "replica/testing/cell.h"
#include "state/txn/cell_record.h"

namespace conclave::replica::repair_test {
namespace {

using state::CellChange;
using state::Code;
using state::Mark;
using testing::HasSubstr;

constexpr ReplicaId kSpare{4};
constexpr Duration kLong = Duration::seconds(60);

class Repairing : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cell.sync(cell.wait_for_master()));
    ASSERT_TRUE(cell.converge());
    ASSERT_EQ(change({.enabled = true,
                      .replace_after = Duration::seconds(5),
                      .stable_for = Duration::seconds(2),
                      .marks = {{kSpare, Mark::spare}}}),
              Code::ok);
  }
  Replica& master() { return cell.at(cell.wait_for_master()); }
  Code change(const CellChange& what, state::Identities who = state::super_identities()) {
    return cell.write(master().id(), {.identities = std::move(who), .body = state::CellRequest{encode(what)}})
        ->outcome.code;
  }
  state::CellRecord record() { return state::record_of(cell.at(kSpare).state().cell_record()); }
  const consensus::Membership& members() { return cell.at(kSpare).membership(); }
  ReplicaId other_voter() { return ReplicaId(master().id() == ReplicaId(1) ? 2 : 1); }
  void kill(ReplicaId id) { cell.world.host(id).crash(sim::Crash::kill); }

  TestCell cell{7, 4, [](Options& options) {
                  options.consensus.members.back().voter = false;
                  options.finalizes_new_cell = true;
                  options.zone = options.consensus.self.value == 3 ? "west" : "east";
                }};
};

// CH-18
TEST_F(Repairing, ASpareReplacesADeadVoterWhichReturnsAsASpare) {
  const ReplicaId lost = other_voter();
  cell.world.run_for(Duration::seconds(2));
  kill(lost);
  cell.world.run_for(Duration::seconds(5));
  EXPECT_TRUE(members().is_voter(lost));
  ASSERT_TRUE(cell.world.run_until([&] { return record().mark_of(lost) == Mark::spare; }, Duration::seconds(4)));
  EXPECT_THAT(record().events.rbegin()[1].text, HasSubstr("with spare 4 in the same zone"));
  const consensus::Membership repaired = members();
  EXPECT_TRUE(repaired.is_voter(kSpare));
  EXPECT_FALSE(repaired.is_voter(lost));
  cell.world.host(lost).restart();
  cell.world.run_for(kLong);
  EXPECT_EQ(members(), repaired);
}

TEST_F(Repairing, APauseOutlivesTheMasterAndEndsByItself) {
  ASSERT_EQ(change({.pause = kLong}), Code::ok);
  const ReplicaId lost = master().id();
  kill(lost);
  cell.world.run_for(kLong - Duration::seconds(1));
  EXPECT_TRUE(members().is_voter(lost));
  EXPECT_TRUE(cell.world.run_until([&] { return !members().is_voter(lost); }, Duration::seconds(3)));
}

TEST_F(Repairing, AnotherMasterCompletesAReadmissionEvenWhileRepairIsDisabled) {
  const ReplicaId lost = other_voter(), first = master().id();
  kill(lost);
  cell.world.host(lost).disk().wipe();
  cell.world.host(lost).restart();
  ASSERT_TRUE(cell.world.run_until([&] { return !members().concerns(lost); }, kLong));
  cell.at(first).submit(
      {.identities = state::super_identities(), .body = state::CellRequest{encode(CellChange{.enabled = false})}},
      [](const Reply&) {});
  ASSERT_TRUE(cell.world.run_until([&] { return !record().policy.enabled; }, kLong));
  ASSERT_FALSE(members().concerns(lost));
  kill(first);
  cell.world.host(first).restart();
  ASSERT_TRUE(cell.world.run_until([&] { return record().mark_of(lost) == Mark::learner; }, kLong));
  cell.world.run_for(kLong);
  EXPECT_FALSE(members().is_voter(lost));
  ASSERT_EQ(change({.enabled = true}), Code::ok);
  EXPECT_TRUE(cell.world.run_until([&] { return members().is_voter(lost); }, Duration::seconds(10)));
  EXPECT_FALSE(members().is_voter(kSpare));
}

TEST_F(Repairing, AVoterThatGetsItsDiskBackDuringAReadmissionVotesAgain) {
  const ReplicaId lost = other_voter();
  sim::Host& host = cell.world.host(lost);
  cell.world.run_for(Duration::seconds(2));
  kill(lost);
  const sim::DiskImage own = host.disk().image();
  host.disk().wipe();
  host.restart();
  ASSERT_TRUE(cell.world.run_until([&] { return !members().concerns(lost); }, kLong));
  kill(lost);
  host.disk().restore(own);
  host.restart();
  EXPECT_TRUE(cell.world.run_until([&] { return members().is_voter(lost); }, kLong));
}

TEST_F(Repairing, OnlyWhoMayChangeMembersControlsItAndAMarkEndsWithItsMember) {
  EXPECT_EQ(change({.enabled = false}, {}), Code::no_auth);
  EXPECT_EQ(change({.marks = {{ReplicaId(1), Mark::spare}}}), Code::bad_arguments);
  ASSERT_EQ(change({.enabled = false}), Code::ok);
  std::vector<consensus::Member> voters = members().members;
  voters.pop_back();
  Replica& leader = master();
  ASSERT_TRUE(leader.change_members({.members = voters, .addresses = {}}));
  EXPECT_TRUE(
      cell.world.run_until([&] { return state::record_of(leader.state().cell_record()).marks.empty(); }, kLong));
}

}  // namespace
}  // namespace conclave::replica::repair_test
