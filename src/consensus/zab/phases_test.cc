// The phases of Zab, one server at a time: election, discovery, synchronisation, broadcast (ZK-20 to ZK-30), and what
// went wrong in them elsewhere (B39 to B42).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "consensus/zab/election.h"
#include "consensus/zab/testing/one.h"

namespace conclave::zab::phases_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

Vote answer(const Output& output) {
  return sent<Vote>(output.send).at(0);
}
Notification notification(Ballot candidate, uint64_t current, uint64_t last, Ballot last_ballot) {
  return {.ballot = candidate, .history = {.current = current, .last_index = Index(last), .last_ballot = last_ballot}};
}

// ---------------------------------------------------------------- election (ZK-30)

TEST(Election, WhoMissesALeaderVotesForItselfAndTellsEverybody) {
  One a(with({entry(1, kB1)}, 2));
  a.step(Tick{});
  a.wait(500);
  const Output output = a.step(Tick{});
  const auto votes = sent<Notification>(output.send);
  ASSERT_THAT(votes, SizeIs(2));
  EXPECT_EQ(votes[0].ballot, of(3, kA));
  EXPECT_EQ(votes[0].history, (Age{.current = 2, .last_index = Index(1), .last_ballot = kB1}));
  EXPECT_FALSE(output.persist.hard_state) << "nothing has changed yet";
}
TEST(Election, AVoteGoesToWhoeverHasANewerHistoryOrTheSame) {  // ZK-26
  One a(with({entry(1, kB1), entry(2, kB1)}, 2));
  a.settle_in();
  EXPECT_TRUE(answer(a.get(kC, notification(kC3, 2, 2, kB1))).granted) << "the same";
  EXPECT_FALSE(answer(a.get(kC, notification(kC3, 2, 1, kB1))).granted) << "shorter";
  EXPECT_FALSE(answer(a.get(kC, notification(kC3, 1, 9, kB1))).granted) << "longer, of an earlier epoch";
  EXPECT_TRUE(answer(a.get(kC, notification(of(4, kC), 3, 0, {}))).granted) << "empty, of a later epoch";
}
TEST(Election, WhoFollowsALeaderSaysForHowLong) {
  One a;
  a.get(kB, proposals(kB1, 0, 0, {}, {}));
  const Vote vote = answer(a.get(kC, notification(of(2, kC), 0, 0, {})));
  EXPECT_FALSE(vote.granted);
  EXPECT_EQ(vote.retry_after, Config().election_timeout_min);
}
// Both would begin the same epoch. Once is enough: the other one may see no majority.
TEST(Election, OfTwoWhoLookAtOnceTheOneWithLessToOfferWaitsOnce) {
  One a;
  a.step(Tick{});
  a.wait(500);
  a.step(Tick{});
  a.get(kB, notification(kB1, 0, 0, {}));
  const Output late = a.get(kC, Vote{.ballot = of(1, kA), .granted = true});
  EXPECT_FALSE(late.persist.hard_state) << "it gave way to B";
  a.wait(100);
  EXPECT_THAT(sent<Notification>(a.step(Tick{}).send), SizeIs(2));
  a.get(kB, notification(kB1, 0, 0, {}));
  EXPECT_THAT(sent<NewEpoch>(a.get(kC, Vote{.ballot = of(1, kA), .granted = true}).send_when_durable), SizeIs(2));
}

// Its vote takes half of a round trip, and what comes of it the other half.
TEST(Election, FarApartWhoWaitsLeavesTheOtherTheTimeToBegin) {
  ServerState state({.self = kA, .members = {{kA}, {kB}, {kC}}}, {});
  state.distance.set(Duration::millis(200));
  zab::Election election(state);
  election.ask_pre_votes();
  election.voted_for(kB, state.history());
  state.now = state.now + Duration::millis(220);
  EXPECT_FALSE(election.due());
  state.now = state.now + Duration::millis(50);
  EXPECT_TRUE(election.due());
}

// ---------------------------------------------------------------- discovery (ZK-23)

TEST(Discovery, AnEpochIsAcceptedOnDiskBeforeItsLeaderHearsOfIt) {
  One a;
  a.settle_in();
  const Output output = a.get(kB, new_epoch(kB1, 0, 0, {}));
  EXPECT_EQ(output.persist.hard_state->promised, kB1);
  EXPECT_THAT(sent<EpochAccepted>(output.send), IsEmpty());
  EXPECT_TRUE(granted(output));
}
TEST(Discovery, OneLeaderAnEpoch) {
  One a;
  a.settle_in();
  EXPECT_TRUE(granted(a.get(kB, new_epoch(kB2, 0, 0, {}))));
  EXPECT_FALSE(granted(a.get(kC, new_epoch(of(2, kC), 0, 0, {}))));
  EXPECT_TRUE(granted(a.get(kB, new_epoch(kB2, 0, 0, {})))) << "to the same again";
  EXPECT_FALSE(granted(a.get(kC, new_epoch(of(1, kC), 0, 0, {})))) << "an earlier one";
  EXPECT_TRUE(granted(a.get(kC, new_epoch(kC3, 0, 0, {}))));
}
TEST(Discovery, AWitnessRefusesALeaderWithAnOlderHistory) {
  Recovered disk = with({entry(1, kB1), entry(2, kB2)}, 2);
  disk.membership = {.version = 1, .members = {{.id = kA, .witness = true}, {.id = kB}, {.id = kC}}};
  One witness(disk, {.witness = true});
  witness.settle_in();
  EXPECT_FALSE(granted(witness.get(kC, new_epoch(of(3, kC), 2, 1, kB1))));
  EXPECT_TRUE(granted(witness.get(kC, new_epoch(of(4, kC), 2, 2, kB2))));
}
// B42: who was not asked in the election has a newer history than the one elected.
TEST(Discovery, WhoHasANewerHistoryThanTheLeaderToBeRefuses) {
  One a(with({entry(1, kB1), entry(2, kB2)}, 2));
  a.settle_in();
  EXPECT_FALSE(granted(a.get(kC, new_epoch(kC3, 2, 1, kB1))));
  EXPECT_FALSE(granted(a.get(kC, new_epoch(of(4, kC), 1, 9, kB1))));
  EXPECT_TRUE(granted(a.get(kC, new_epoch(of(5, kC), 2, 2, kB2))));
}
TEST(Discovery, NothingOfAnEarlierEpochIsTakenAfterwards) {
  One a;
  a.settle_in();
  a.get(kC, new_epoch(kC3, 0, 0, {}));
  const Output output = a.get(kB, proposals(kB2, 0, 0, {}, {entry(1, kB2)}));
  EXPECT_EQ(sent<HigherEpoch>(output.send).at(0).accepted, 3u);
  EXPECT_THAT(output.persist.entries, IsEmpty());
}
TEST(Discovery, AMajorityMakesALeaderTheOwnDiskIncluded) {
  One a;
  a.stand();
  EXPECT_EQ(a.get(kB, EpochAccepted{.ballot = of(1, kA), .granted = true, .accepted = 1}).role, std::nullopt);
  EXPECT_EQ(a.durable().role->role, Role::synchronising);
}

// A snapshot tells it before the leader does.
TEST(Discovery, WhoHearsOfAnotherLeaderOfItsEpochAsksNoMore) {
  One a;
  a.stand();
  ASSERT_EQ(a.status().role, Role::candidate);
  a.step(SnapshotInstalled{.index = Index(5), .ballot = kB1});
  EXPECT_EQ(a.status().role, Role::follower);
}

// ---------------------------------------------------------------- synchronisation, the follower (ZK-25, ZK-27)

// B39: the log first, the epoch second, then whoever is told; here the first two are one record.
TEST(Synchronisation, LogAndEpochAreOnDiskBeforeTheLeaderHearsThatAFollowerIsInStep) {
  One a;
  const Output output = a.get(kC, proposals(kC3, 2, 0, {}, {entry(1, kB1), entry(2, kB1)}));
  EXPECT_THAT(output.persist.entries, SizeIs(2));
  EXPECT_EQ(current_epoch(*output.persist.hard_state), 3u);
  EXPECT_THAT(sent<Ack>(output.send), IsEmpty());
  EXPECT_TRUE(sent<Ack>(output.send_when_durable).at(0).in_step);
}
// The log was there before, the epoch is not: an acknowledgement in between must not count.
TEST(Synchronisation, WhileTheEpochIsOnItsWayToTheDiskAFollowerIsNotInStep) {
  One a(with({entry(1, kB1)}, 1));
  const Output first = a.get(kC, proposals(kC3, 1, 1, kB1, {}));
  EXPECT_THAT(sent<Ack>(first.send), IsEmpty());
  EXPECT_TRUE(sent<Ack>(first.send_when_durable).at(0).in_step);
  EXPECT_FALSE(sent<Ack>(a.get(kC, proposals(kC3, 1, 1, kB1, {})).send).at(0).in_step);
  a.durable();
  EXPECT_TRUE(sent<Ack>(a.get(kC, proposals(kC3, 1, 1, kB1, {})).send).at(0).in_step);
}
TEST(Synchronisation, PartOfAHistoryDoesNotMakeItsEpoch) {
  One a(with({entry(1, kB1)}, 1));
  const Output part = a.get(kC, proposals(kC3, 3, 1, kB1, {entry(2, kB1)}));
  EXPECT_EQ(current_epoch(*part.persist.hard_state), 1u);
  EXPECT_FALSE(sent<Ack>(part.send_when_durable).at(0).in_step);
  const Output rest = a.get(kC, proposals(kC3, 3, 2, kB1, {entry(3, kB2)}));
  EXPECT_EQ(current_epoch(*rest.persist.hard_state), 3u);
}
// B42: what only a dead leader had seen goes when its server returns, also if the new leader has nothing to put there.
TEST(Synchronisation, AnUncommittedTailIsCutOffWithTheEpoch) {
  One a(with({entry(1, kB1), entry(2, kB2, "lost"), entry(3, kB2, "lost")}, 2));
  const Output output = a.get(kC, proposals(kC3, 1, 1, kB1, {}));
  EXPECT_EQ(output.persist.truncate_from, Index(2));
  EXPECT_EQ(current_epoch(*output.persist.hard_state), 3u);
  EXPECT_EQ(a.last(), Index(1));
}
TEST(Synchronisation, OnlyWhatIsCommittedIsGivenOut) {
  One a;
  EXPECT_THAT(a.get(kC, proposals(kC3, 2, 0, {}, {entry(1, kB1), entry(2, kB1)}, 1)).committed,
              ElementsAre(entry(1, kB1)));
  EXPECT_THAT(a.get(kC, Commit{.ballot = kC3, .committed = Index(2)}).committed, ElementsAre(entry(2, kB1)));
}
// B41: a snapshot alone makes nobody in step; the epoch follows when it is durable, also after a restart in between.
TEST(Synchronisation, AfterASnapshotTheEpochIsNotedAsAfterEntries) {
  One a(with({entry(1, kB1)}, 1));
  a.get(kC, proposals(kC3, 4, 4, kB2, {}));
  const Output installed = a.step(SnapshotInstalled{.index = Index(5), .ballot = kC3});
  EXPECT_FALSE(sent<Ack>(installed.send).at(0).in_step);
  One again({.hard_state = {.promised = kC3}, .snapshot_index = Index(5), .snapshot_ballot = kC3});
  for (One* one : {&a, &again}) {
    const Output output = one->get(kC, proposals(kC3, 4, 5, kC3, {}));
    EXPECT_EQ(current_epoch(*output.persist.hard_state), 3u);
    EXPECT_TRUE(sent<Ack>(output.send_when_durable).at(0).in_step);
  }
}
// The leader is lost before all of its history is here: what came of it counts for as much as where it came from.
TEST(Synchronisation, APartOfAHistoryIsAsNewAsItsLastEntry) {
  One a(with({entry(1, kB1)}, 1));
  a.get(kC, proposals(kC3, 9, 1, kB1, {entry(2, kB2)}));
  a.wait(500);
  EXPECT_EQ(sent<Notification>(a.step(Tick{}).send).at(0).history,
            (Age{.current = 2, .last_index = Index(2), .last_ballot = kB2}));
  EXPECT_FALSE(answer(a.get(kB, notification(of(4, kB), 1, 9, kB1))).granted);
}

// ---------------------------------------------------------------- synchronisation and broadcast, the leader

TEST(Leading, ServesWhenAMajorityIsInStep) {  // ZK-25, ZK-26
  One a(with({entry(1, kB1), entry(2, kB1)}, 1));
  const Output begins = a.lead();
  EXPECT_EQ(begins.role->role, Role::synchronising);
  EXPECT_EQ(sent<Proposals>(begins.send).at(0).history, Index(2));
  a.durable();
  const Output output = a.has(kB, Index(2));
  EXPECT_EQ(output.role->role, Role::master);
  EXPECT_THAT(output.committed, SizeIs(2)) << "also what no majority had before";
}
// Copies that a follower has from elsewhere may still be replaced, as long as its epoch is an earlier one.
TEST(Leading, CopiesOfItsHistoryCommitNothing) {
  One a(with({entry(1, kB1)}, 1));
  a.lead();
  a.durable();
  EXPECT_THAT(a.has(kB, Index(1), /*in_step=*/false).committed, IsEmpty());
  EXPECT_THAT(a.has(kC, Index(1), /*in_step=*/false).committed, IsEmpty());
  EXPECT_EQ(a.status().role, Role::synchronising);
  EXPECT_THAT(a.has(kC, Index(1)).committed, SizeIs(1));
}
TEST(Leading, ItsOwnDiskCountsLikeAnyOther) {  // B21
  One a;
  a.lead();
  EXPECT_EQ(a.has(kB, Index()).role, std::nullopt) << "its own epoch is not durable";
  EXPECT_EQ(a.durable().role->role, Role::master);
}
TEST(Leading, AProposalIsCommittedByTheFirstMajorityAndTold) {  // ZK-21, ZK-22
  One a;
  a.serve();
  const Output proposed = a.step(Propose{.cookie = 1, .payloads = {Blob("x")}});
  EXPECT_THAT(sent<Proposals>(proposed.send), SizeIs(2));
  EXPECT_THAT(a.has(kB, Index(1)).committed, IsEmpty()) << "its own disk is still at work";
  const Output output = a.durable();
  EXPECT_THAT(output.committed, ElementsAre(entry(1, of(1, kA))));
  EXPECT_THAT(sent<Commit>(output.send), SizeIs(2));
}

}  // namespace
}  // namespace conclave::zab::phases_test
