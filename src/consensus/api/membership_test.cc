#include "consensus/api/membership.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "consensus/api/quorum.h"

namespace conclave::consensus::membership_test {
namespace {

using testing::ElementsAre;

constexpr ReplicaId kA{1}, kB{2}, kC{3}, kD{4}, kE{5};
const Membership kThree{.version = 1, .members = {{kA}, {kB}, {kC}}};

Membership after(const Membership& now, std::vector<Member> members) {
  const Membership next = changed(now, std::move(members));
  EXPECT_EQ(why_not(now, next), "");
  return next;
}

TEST(Membership, AChangeOfObserversTakesOneStep) {
  const Membership four = after(kThree, {{kA}, {kB}, {kC}, {kD, false}});
  EXPECT_FALSE(four.joint());
  EXPECT_EQ(four.version, 2u);
  EXPECT_FALSE(four.is_voter(kD));
  EXPECT_TRUE(four.concerns(kD));
}

TEST(Membership, AChangeOfVotersTakesTwo) {
  const Membership four = after(kThree, {{kA}, {kB}, {kC}, {kD, false}});
  const Membership joint = after(four, {{kB}, {kC}, {kD}});
  EXPECT_THAT(joint.outgoing, ElementsAre(kA, kB, kC));
  EXPECT_TRUE(joint.is_voter(kA) && joint.is_voter(kD)) << "voters of either";
  EXPECT_EQ(why_not(joint, settled(joint)), "");
  EXPECT_FALSE(settled(joint).concerns(kA));
}

TEST(Membership, SaysWhyOneCannotFollow) {
  const Membership four = after(kThree, {{kA}, {kB}, {kC}, {kD, false, DiskId(7)}});
  const Membership joint = after(four, {{kB}, {kC}, {kD, true, DiskId(7)}});
  EXPECT_EQ(why_not(kThree, kThree), "the version of the new membership does not directly follow the current version");
  EXPECT_EQ(why_not(kThree, changed(kThree, {{kA, false}})), "the membership change would leave no voters");
  EXPECT_EQ(why_not(kThree, changed(kThree, {{kA}, {kB}, {kD}})),
            "a new member must join as an observer before it can become a voter");
  EXPECT_EQ(why_not(kThree, {.version = 2, .members = {{kA}, {kB}}}),
            "the old voters listed in the membership change do not match the current voters");
  EXPECT_EQ(why_not(four, {.version = 3, .members = four.members, .outgoing = {kA}}),
            "the old voters listed in the membership change do not match the current voters");
  EXPECT_EQ(why_not(four, changed(four, {{kA}, {kB}, {kC}, {kD, false, DiskId(8)}})),
            "a member's disk ID cannot change");
  Membership other = settled(joint);
  other.members.pop_back();
  EXPECT_EQ(why_not(joint, other), "another change of the voting members is still in progress");
  EXPECT_EQ(why_not({}, four), "") << "a newcomer takes what its log has";
}

TEST(Membership, ADiskThatWasNotKnownIsFilledIn) {
  const Membership four = after(kThree, {{kA}, {kB}, {kC}, {kD, false}});
  EXPECT_EQ(why_not(four, changed(four, {{kA}, {kB}, {kC}, {kD, true, DiskId(8)}})), "");
}

TEST(Membership, IsReadAsItWasWritten) {
  const Membership joint{
      .version = 300, .members = {{kA, true, DiskId(UINT64_MAX)}, {kD, false}}, .outgoing = {kA, kB, kC}};
  const Bytes payload = encode_membership(joint, "more");
  const auto read = decode_membership(payload);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->membership, joint);
  EXPECT_EQ(read->extra, "more");
  EXPECT_EQ(to_string(joint), "version 300: 1, observers 4, leaving 1 2 3");
}

TEST(Membership, WitnessesAreKeptAlsoWhileTheyLeaveAndChangeTheFormat) {
  const Membership now{.version = 1, .members = {{kA}, {kB}, {.id = kC, .witness = true}}};
  const Membership joint = changed(now, {{kA}, {kB}});
  EXPECT_EQ(why_not(now, joint), "");
  EXPECT_TRUE(joint.is_witness(kC));
  EXPECT_FALSE(settled(joint).is_witness(kC));
  for (const Membership& membership : {now, joint, settled(joint)}) {
    const Bytes payload = encode_membership(membership);
    EXPECT_EQ(decode_membership(payload)->membership, membership);
    EXPECT_EQ(payload[1], membership.is_witness(kC) ? 2 : 1);
  }
  EXPECT_EQ(to_string(now), "version 1: 1 2 3, of these witnesses 3");
  EXPECT_EQ(why_not(now, changed(now, {now.members.back()})),
            "witnesses alone would be a majority of the voters, but every quorum must include a full replica");
  EXPECT_EQ(why_not(now, changed(now, kThree.members)), "a member cannot change between witness and full replica");
}

TEST(Membership, RefusesWhatCannotBeOne) {
  const auto refused = [](Membership membership) {
    const auto read = decode_membership(encode_membership(membership));
    return read ? std::string("no") : read.error().message;
  };
  EXPECT_EQ(refused({.version = 0, .members = {{kA}}}),
            "the membership record has an invalid version or an invalid number of voters");
  EXPECT_EQ(refused({.version = 2, .members = {{kA, false}}}),
            "the membership record has an invalid version or an invalid number of voters");
  EXPECT_EQ(refused({.version = 2, .members = {{kB}, {kA}}}),
            "the member IDs in the membership record are invalid or out of order");
  EXPECT_EQ(refused({.version = 2, .members = {{kA}, {kA}}}),
            "the member IDs in the membership record are invalid or out of order");
  EXPECT_EQ(refused({.version = 2, .members = {{kA}}, .outgoing = {ReplicaId()}}),
            "the member IDs in the membership record are invalid or out of order");
  Membership many{.version = 2};
  for (uint8_t id = 1; id <= 65; ++id) many.members.push_back({ReplicaId(id)});
  EXPECT_EQ(refused(many), "the membership record has an invalid version or an invalid number of voters");
  const Bytes whole = encode_membership(kThree);
  for (size_t n = 0; n < whole.size(); ++n) EXPECT_FALSE(decode_membership(BytesView(whole).substr(0, n))) << n;
}

TEST(Quorum, WhileVotersChangeNeedsAMajorityOfEachConfiguration) {
  const Quorum quorum(Membership{.version = 2, .members = {{kC}, {kD}, {kE}}, .outgoing = {kA, kB, kC}});
  EXPECT_THAT(quorum.voters(), ElementsAre(kA, kB, kC, kD, kE));
  const auto reached = [&](std::initializer_list<ReplicaId> ids) {
    ReplicaSet set;
    for (const ReplicaId id : ids) set.set(id.value);
    return quorum.reached(set);
  };
  EXPECT_TRUE(reached({kA, kC, kD}));
  EXPECT_TRUE(reached({kA, kB, kD, kE}));
  EXPECT_FALSE(reached({kA, kB, kC})) << "only one of those to be";
  EXPECT_FALSE(reached({kC, kD, kE})) << "only one of those that leave";
  EXPECT_FALSE(reached({}));
}

TEST(Quorum, WhatItReachedIsTheLowerOfBothMedians) {
  const Quorum quorum(Membership{.version = 2, .members = {{kC}, {kD}, {kE}}, .outgoing = {kA, kB, kC}});
  const std::array<int, 6> values{0, 9, 8, 1, 5, 7};  // by id
  EXPECT_EQ(quorum.reached_by([&](ReplicaId id) { return values[id.value]; }), 5);
  const Quorum two(std::vector<Member>{{kA}, {kB}});
  EXPECT_EQ(two.reached_by([&](ReplicaId id) { return values[id.value]; }), 8);
}

TEST(Quorum, NobodyIsNoQuorum) {
  ReplicaSet all;
  all.set();
  EXPECT_FALSE(Quorum().reached(all));
}

}  // namespace
}  // namespace conclave::consensus::membership_test
