#include "admin/site/decision.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::cli {
namespace {

using ::testing::HasSubstr;

// Replica 1 is the local one, and those from `first_silent` on do not answer.
std::vector<SiteMember> cell_of(int64_t count, int64_t first_silent) {
  std::vector<SiteMember> members;
  for (int64_t number = 1; number <= count; ++number) {
    SiteMember& member = members.emplace_back();
    member.number = number;
    member.local = number == 1;
    member.client = {.host = "h" + std::to_string(number), .port = 2181};
    if (number >= first_silent) member.silence = "timed out";
    if (number < first_silent || member.local) member.end = {.epoch = 2, .index = 100};
  }
  return members;
}

std::string refusal(const std::vector<SiteMember>& members, const std::vector<int64_t>& lost) {
  const auto allowed = may_go_on(members, lost);
  return allowed ? "" : allowed.error().message;
}

TEST(SiteDecision, ASiteWithoutAQuorumGoesOn) {
  EXPECT_EQ(refusal(cell_of(3, 2), {2, 3}), "");
  EXPECT_EQ(refusal(cell_of(4, 3), {3, 4}), "");
  EXPECT_EQ(refusal(cell_of(5, 3), {3, 4, 5}), "");
}

TEST(SiteDecision, AQuorumIsRefusedWithTheLocalReplicaStoppedToo) {
  auto members = cell_of(3, 3);
  members[0].silence = "refused";
  EXPECT_THAT(refusal(members, {3}), HasSubstr("are a quorum"));
  EXPECT_THAT(refusal(members, {2, 3}), HasSubstr("are a quorum"));
  members[1].voter = false;
  EXPECT_EQ(refusal(members, {3}), "") << "an observer has no vote";
}

TEST(SiteDecision, AWitnessCountsOnlyIfAFullReplicaReachesItsLog) {
  auto members = cell_of(3, 3);
  members[1].witness = true;
  members[0].committed = 90;
  take_answer("conclave_snapshot\t90\nzk_waits_for\tnothing\n", &members[1]);
  EXPECT_THAT(refusal(members, {3}), HasSubstr("are a quorum"));
  members[1].log_start = 95;
  EXPECT_EQ(refusal(members, {3}), "") << "Multi-Paxos has to learn all that it does not know to be committed";
  members[0].copies_log = true;
  EXPECT_THAT(refusal(members, {3}), HasSubstr("are a quorum"));
  members[1].log_start = 101;
  EXPECT_EQ(refusal(members, {3}), "");
  members[1].log_start = 95;
  take_answer("zk_waits_for\treplica 1 lacks committed entries up to index 95\n", &members[0]);
  EXPECT_EQ(refusal(members, {3}), "") << "the end of its log is from a former master";
}

TEST(SiteDecision, AnotherFullReplicaMayReachTheLogOfTheWitness) {
  auto members = cell_of(5, 4);
  members[2].witness = true;
  members[2].log_start = 150;
  EXPECT_EQ(refusal(members, {4, 5}), "");
  take_answer("conclave_last\t160\nconclave_committed\t160\nconclave_applied_zxid\t8589934593\n", &members[1]);
  EXPECT_THAT(refusal(members, {4, 5}), HasSubstr("are a quorum"));
}

TEST(SiteDecision, AReplicaThatAnswersWithoutAVoteMakesNoQuorum) {
  auto members = cell_of(3, 3);
  take_answer("conclave_last\t0\nconclave_applied_zxid\t0\nzk_waits_for\tthis replica has lost its disk\n",
              &members[1]);
  EXPECT_EQ(refusal(members, {3}), "");
}

TEST(SiteDecision, ALostDiskHasNoVoteAndMayHaveHeldAcknowledgedWrites) {
  auto members = cell_of(3, 3);
  EXPECT_FALSE(lost_could_decide(members, {3}));
  take_answer("zk_waits_for\tthis replica has lost its disk and has no vote\n", &members[0]);
  EXPECT_EQ(refusal(members, {3}), "");
  EXPECT_TRUE(lost_could_decide(members, {3}));
}

TEST(SiteDecision, TheLogOfAnotherCellIsNotCompared) {
  auto members = cell_of(5, 3);
  members[0].identity = "0000-0000-0000-0001";
  EXPECT_EQ(refusal(members, {3, 4, 5}), "") << "an earlier release names no identity";
  take_answer("conclave_cell_identity\t0000-0000-0000-0001\n", &members[1]);
  EXPECT_EQ(refusal(members, {3, 4, 5}), "");
  take_answer("conclave_cell_identity\t0000-0000-0000-0003\n", &members[1]);
  EXPECT_THAT(refusal(members, {3, 4, 5}), HasSubstr("have the data of different cells"));
}

TEST(SiteDecision, AChangeUnderWayNeedsBothMajorities) {
  auto members = cell_of(4, 3);
  members[3].voter = false;
  EXPECT_THAT(refusal(members, {3, 4}), HasSubstr("are a quorum"));
  members[0].outgoing = members[2].outgoing = members[3].outgoing = true;
  EXPECT_EQ(refusal(members, {3, 4}), "");
}

TEST(SiteDecision, AReplicaThatServesReachesAQuorumThatThisMachineDoesNot) {
  auto members = cell_of(5, 3);
  members[1].serves = true;
  EXPECT_THAT(refusal(members, {3, 4, 5}), HasSubstr("replica 2 (h2:2181) serves"));
}

TEST(SiteDecision, TheLostAreExactlyThoseThatDoNotAnswer) {
  EXPECT_THAT(refusal(cell_of(5, 3), {3, 4}), HasSubstr("replica 5 (h5:2181) does not answer: timed out"));
  EXPECT_THAT(refusal(cell_of(5, 3), {2, 3, 4, 5}),
              HasSubstr("replica 2 (h2:2181) is listed in --lost, but still answers"));
  EXPECT_THAT(refusal(cell_of(3, 2), {2, 7}), HasSubstr("the members of the cell are 1, 2, 3"));
  EXPECT_THAT(refusal(cell_of(3, 2), {1, 2}), HasSubstr("that is this replica"));
}

TEST(SiteDecision, TheLongestLogIsTheSource) {
  auto members = cell_of(6, 4);
  members[1].end = {.epoch = 2, .index = 101};
  members[2].end = {.epoch = 3, .index = 90};
  EXPECT_THAT(refusal(members, {4, 5, 6}), HasSubstr("replica 3 (h3:2181) has the longest log"));
  members[2].witness = true;
  EXPECT_THAT(refusal(members, {4, 5, 6}), HasSubstr("replica 2 (h2:2181) has the longest log"));
  members[1].end = {.epoch = 1, .index = 500};
  EXPECT_EQ(refusal(members, {4, 5, 6}), "") << "the entries of a former master were replaced";
  members[1].end.reset();
  EXPECT_THAT(refusal(members, {4, 5, 6}), HasSubstr("does not report the length"));
}

TEST(SiteDecision, OnlyAMajorityAcknowledgesWritesByItself) {
  EXPECT_TRUE(lost_could_decide(cell_of(3, 2), {2, 3}));
  auto members = cell_of(4, 3);
  EXPECT_FALSE(lost_could_decide(members, {3, 4}));
  members[1].witness = true;
  EXPECT_TRUE(lost_could_decide(members, {3, 4}));
}

TEST(SiteDecision, AnswersAreRead) {
  SiteMember member;
  take_answer("conclave_last\t77\nconclave_applied_zxid\t12884901897\nconclave_serving\t1\n", &member);
  EXPECT_TRUE(member.serves);
  EXPECT_TRUE(member.end == (LogEnd{.epoch = 3, .index = 77}));
  SiteMember closed;
  take_answer("cell is not executed because it is not in the whitelist.\n", &closed);
  EXPECT_TRUE(closed.silence.empty() && !closed.end);
}

}  // namespace
}  // namespace conclave::cli
