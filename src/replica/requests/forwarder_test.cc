#include "replica/requests/forwarder.h"

#include "replica/testing/forwarder.h"
#include "wire/peer/frame.h"

namespace conclave::replica::forwarder_test {
namespace {

TEST_F(ForwarderTest, F2_NothingLeavesBeforeTheEpochHasBegunHere) {
  forwarder.on_master(kMaster, Epoch(258));
  submit("a");
  flush();
  EXPECT_TRUE(sent.empty());
  epoch_begins(258);
  flush();
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].first, kMaster);
  EXPECT_EQ(sent[0].second.epoch, Epoch(258));
  EXPECT_EQ(sent[0].second.first_sequence, 1u);
  EXPECT_EQ(sent[0].second.items.size(), 1u);
}

TEST_F(ForwarderTest, ARequestCompletesWhenItsTransactionApplies) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("a");
  submit("b");
  flush();
  EXPECT_EQ(sent[0].second.items.size(), 2u);      // one message for the turn
  apply(Zxid(Epoch(2), 2), 1, /*incarnation=*/5);  // a former process of this replica asked for that one
  EXPECT_TRUE(replies.empty());
  apply(Zxid(Epoch(2), 3), 1);
  EXPECT_EQ(replies, (std::vector<std::pair<std::string, state::Code>>{{"a", state::Code::ok}}));
  EXPECT_EQ(forwarder.outstanding(), 1u);
}

TEST_F(ForwarderTest, ARefusalWaitsForWhatItDependsOn) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("a");
  flush();
  forwarder.on_answers(refusal(2, 1, Zxid(Epoch(2), 2)));
  flush();
  EXPECT_TRUE(replies.empty());
  apply(Zxid(Epoch(2), 2), 0);
  ASSERT_EQ(replies.size(), 1u);
  EXPECT_EQ(replies[0].second, state::Code::no_node);
}

// ZooKeeper's FIFO order of one client: a read behind a refused write must not show what the session writes later.
TEST_F(ForwarderTest, ARefusalThatHoldsCompletesBeforeAnythingElseApplies) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("refused");
  submit("later");
  flush();
  forwarder.on_answers(refusal(2, 1, Zxid(Epoch(2), 1)));
  forwarder.complete_ready(applied, Index(index));  // as the frame is handled, not at the end of the turn
  EXPECT_EQ(replies.size(), 1u);
  apply(Zxid(Epoch(2), 2), 2);
  ASSERT_EQ(replies.size(), 2u);
  EXPECT_EQ(replies[0].first, "refused");
}

// Found by the load generator, with ten thousand connections: a master whose lease had run out for a moment told of a
// refusal after a later one. Both were here in time, and the client was told that its answer was lost.
TEST_F(ForwarderTest, ARefusalThatWasOvertakenByALaterOneIsNoLostAnswer) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("refused", 8);
  submit("set", 8);
  submit("refused too", 9);
  flush();
  forwarder.on_answers(refusal(2, 3, Zxid(Epoch(2), 3)));
  forwarder.on_answers(refusal(2, 1, Zxid(Epoch(2), 2)));
  apply(Zxid(Epoch(2), 2), 0);
  apply(Zxid(Epoch(2), 3), 2);
  EXPECT_EQ(replies,
            (std::vector<std::pair<std::string, state::Code>>{
                {"refused", state::Code::no_node}, {"set", state::Code::ok}, {"refused too", state::Code::no_node}}));
}

// Nor does a sync that waits for what comes later hold up a refusal.
TEST_F(ForwarderTest, ASyncKeepsNoRefusalWaiting) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("refused", 8);
  submit("set", 8);
  forwarder.submit_sync([this](Reply reply) { replies.emplace_back("sync", reply.outcome.code); }, now);
  flush();
  forwarder.on_answers({Epoch(2), kIncarnation, {{3, {}, Zxid(), Index(4)}}});
  forwarder.on_answers(refusal(2, 1, Zxid(Epoch(2), 2)));
  apply(Zxid(Epoch(2), 2), 0);
  apply(Zxid(Epoch(2), 3), 2);
  apply(Zxid(Epoch(2), 4), 0);
  EXPECT_EQ(replies, (std::vector<std::pair<std::string, state::Code>>{
                         {"refused", state::Code::no_node}, {"set", state::Code::ok}, {"sync", state::Code::ok}}));
}

// Found by the simulator: a refusal names what the master has proposed, which may yet be lost with it.
TEST_F(ForwarderTest, WhoHasLeftTellsWhatIsCommittedAndNothingElse) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("refused", 7);
  submit("done", 8);
  flush();
  forwarder.on_answers(refusal(2, 1, Zxid(Epoch(2), 9)));
  const Zxid done(Epoch(2), 8);
  forwarder.on_answers({Epoch(2), kIncarnation, {{2, encoded({.code = state::Code::ok, .ops = {}}), done, Index(40)}}});
  flush();
  EXPECT_TRUE(replies.empty());
  forwarder.complete_last();
  EXPECT_EQ(replies, (std::vector<std::pair<std::string, state::Code>>{{"done", state::Code::ok}}));
  EXPECT_EQ(forwarder.outstanding(), 1u);
}

TEST_F(ForwarderTest, F1_SequencesGoOnAndABrokenConnectionGoesBack) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("a");
  submit("b");
  flush();
  submit("c");
  flush();
  EXPECT_EQ(sent[1].second.first_sequence, 3u);
  apply(Zxid(Epoch(2), 2), 1);
  sent.clear();
  forwarder.on_connected(ReplicaId(77), now);
  EXPECT_TRUE(sent.empty()) << "that is not the master";
  forwarder.on_connected(kMaster, now);
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].second.first_sequence, 2u);
  EXPECT_EQ(sent[0].second.answered_below, 2u);
  EXPECT_EQ(sent[0].second.items.size(), 2u);
}

TEST_F(ForwarderTest, SilenceGoesBackToo) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("a");
  flush();
  forwarder.on_tick(now + Duration::millis(900), Duration::seconds(1));
  EXPECT_EQ(sent.size(), 1u);
  forwarder.on_tick(now + Duration::millis(1100), Duration::seconds(1));
  EXPECT_EQ(sent.size(), 2u);
}

// An answer that the network lost must not wait for a pause of all others.
TEST_F(ForwarderTest, WhatIsUnansweredIsAskedAgainHoweverMuchElseGoesOn) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("a", 9);
  flush();
  for (uint64_t number = 2; number <= 4; ++number) {
    now = now + Duration::millis(400);
    submit("other", 10);
    flush();
    apply(Zxid(Epoch(2), static_cast<uint32_t>(number)), number);
    forwarder.on_tick(now, Duration::seconds(1));
  }
  ASSERT_EQ(sent.size(), 5u);
  EXPECT_EQ(sent[4].second.first_sequence, 1u);
  now = now + Duration::millis(400);
  forwarder.on_tick(now, Duration::seconds(1));
  EXPECT_EQ(sent.size(), 5u) << "once in a while";
}

TEST_F(ForwarderTest, ARequestAfterAPauseIsNotAskedTwice) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  now = now + Duration::seconds(5);
  forwarder.on_tick(now, Duration::seconds(1));
  now = now + Duration::seconds(5);
  submit("a");
  flush();
  forwarder.on_tick(now, Duration::seconds(1));
  EXPECT_EQ(sent.size(), 1u);
}

TEST_F(ForwarderTest, F2_TheNextMasterGetsWhatTheOldOneLeftAndNothingElse) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("a");
  submit("b");
  flush();
  sent.clear();
  forwarder.on_master(kNext, Epoch(3));
  flush();
  EXPECT_TRUE(sent.empty());    // "a" or "b" may still be chosen
  apply(Zxid(Epoch(2), 2), 1);  // "a" was
  epoch_begins(3);              // "b" can no longer be
  flush();
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].first, kNext);
  EXPECT_EQ(sent[0].second.first_sequence, 1u);
  ASSERT_EQ(sent[0].second.items.size(), 1u);
  EXPECT_EQ(sent[0].second.items[0].number, 2u);
}

// Found by the simulator (seed 4000347): the next master cannot read a request that is not there any more, and
// everything behind it waited for ever.
TEST_F(ForwarderTest, F1_WhatIsDoneAmongWhatIsNotKeepsItsPlaceInTheNextStream) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("a", 7);
  submit("b", 8);
  submit("c", 9);
  flush();
  sent.clear();
  apply(Zxid(Epoch(2), 2), 2);
  forwarder.on_master(kNext, Epoch(3));
  epoch_begins(3);
  flush();
  ASSERT_EQ(sent.size(), 1u);
  ASSERT_EQ(sent[0].second.items.size(), 3u);
  for (const Forward::Item& item : sent[0].second.items) {
    EXPECT_TRUE(item.kind == ForwardKind::sync || state::decode_request(item.body)) << item.number;
  }
  apply(Zxid(Epoch(3), 2), 1);
  forwarder.on_answers({Epoch(3), kIncarnation, {{2, {}, Zxid(), Index()}}});  // nobody waits for it
  flush();
  apply(Zxid(Epoch(3), 3), 3);
  EXPECT_EQ(replies.size(), 3u);
  EXPECT_EQ(forwarder.outstanding(), 0u);
}

TEST_F(ForwarderTest, F2_ARefusalOfALostFutureIsForgotten) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("a");
  flush();
  forwarder.on_answers(refusal(2, 1, Zxid(Epoch(2), 9)));  // 2/9 will never apply
  forwarder.on_master(kNext, Epoch(3));
  epoch_begins(3);
  flush();
  EXPECT_TRUE(replies.empty());
  EXPECT_EQ(sent.back().second.items.size(), 1u);
  forwarder.on_answers(refusal(2, 1, Zxid()));  // a late packet of the old master
  flush();
  EXPECT_TRUE(replies.empty());
  forwarder.on_answers(refusal(3, 1, Zxid()));
  flush();
  EXPECT_EQ(replies.size(), 1u);
}

// The old master refused the first and logged the second; its answer is lost with it. Evaluated again by the next
// master, the first would be done after the second.
TEST_F(ForwarderTest, F4_ALostRefusalIsNotAskedAgainBehindALaterRequestOfItsSession) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("refused");
  submit("of another session", 8);
  submit("logged");
  flush();
  forwarder.on_master(kNext, Epoch(3));
  apply(Zxid(Epoch(2), 2), 3);  // chosen under the old master, told by the new one
  EXPECT_EQ(replies, (Replies{{"refused", state::Code::connection_loss}, {"logged", state::Code::ok}}));
  sent.clear();
  epoch_begins(3);
  flush();
  ASSERT_EQ(sent.size(), 1u);
  EXPECT_EQ(sent[0].second.items.size(), 2u) << "the one of the other session, and the done one that keeps its place";
}

// The gate holds a decision while clients drop what it changes, and what its session asks for next goes on.
TEST_F(ForwarderTest, F4_ALaterRequestTellsNothingOfADecision) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  forwarder.submit(
      {.session = SessionId(9), .body = state::DecideRequest{"t", true}},
      [this](const Reply& reply) { replies.emplace_back("decision", reply.outcome.code); }, now);
  submit("a");
  flush();
  apply(Zxid(Epoch(2), 2), 2);
  EXPECT_EQ(replies, (decltype(replies){{"a", state::Code::ok}}));
  apply(Zxid(Epoch(2), 3), 1);
  EXPECT_EQ(replies, (decltype(replies){{"a", state::Code::ok}, {"decision", state::Code::ok}}));
}

TEST_F(ForwarderTest, F4_ALaterRefusalTellsThatAnEarlierAnswerIsLost) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("first");
  submit("second");
  flush();
  forwarder.on_answers(refusal(2, 2, Zxid(Epoch(2), 1)));
  flush();
  ASSERT_EQ(replies.size(), 2u);
  EXPECT_EQ(replies[0], std::pair(std::string("first"), state::Code::connection_loss));
  EXPECT_EQ(replies[1], std::pair(std::string("second"), state::Code::no_node));
}

TEST_F(ForwarderTest, LosingSightOfTheSameMasterKeepsItsNumbering) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("a");
  flush();
  apply(Zxid(Epoch(2), 2), 1);
  forwarder.on_master(ReplicaId(), Epoch(2));
  submit("b");
  flush();
  EXPECT_EQ(sent.size(), 1u);
  forwarder.on_master(kMaster, Epoch(2));
  flush();
  ASSERT_EQ(sent.size(), 2u);
  EXPECT_EQ(sent[1].second.first_sequence, 2u);  // the master has taken 1 and expects 2
}

TEST_F(ForwarderTest, F3_GivingUpAnswersEverythingOnceAndStartsANewStream) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("a");
  submit("b", 8);
  flush();
  apply(Zxid(Epoch(2), 2), 2);
  forwarder.fail_all();
  EXPECT_EQ(replies, (std::vector<std::pair<std::string, state::Code>>{{"b", state::Code::ok},
                                                                       {"a", state::Code::connection_loss}}));
  apply(Zxid(Epoch(2), 3), 1);  // it happened after all; nobody waits
  EXPECT_EQ(replies.size(), 2u);
  submit("c");
  flush();
  EXPECT_EQ(sent.back().second.first_sequence, 1u);
  EXPECT_NE(sent.back().second.incarnation, kIncarnation);
}

TEST_F(ForwarderTest, TheMasterItselfTakesItsOwnRequests) {
  forwarder.on_master(kSelf, Epoch(2));
  epoch_begins(2);
  submit("a");
  submit("b");
  flush();
  EXPECT_EQ(own, (std::vector<uint64_t>{1, 2}));
  EXPECT_TRUE(sent.empty());
  flush();
  EXPECT_EQ(own.size(), 2u);
}

TEST_F(ForwarderTest, SyncWaitsForItsIndex) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  bool synced = false;
  forwarder.submit_sync([&](Reply) { synced = true; }, now);
  submit("refused");
  flush();
  ASSERT_EQ(sent.back().second.items.size(), 2u);
  EXPECT_EQ(sent.back().second.items[0].kind, ForwardKind::sync);
  forwarder.on_answers({Epoch(2), kIncarnation, {{1, "", Zxid(), Index(3)}}});
  forwarder.on_answers(refusal(2, 2, Zxid()));
  flush();
  EXPECT_FALSE(synced);
  EXPECT_EQ(replies.size(), 1u) << "an answer that is ready overtakes one that is not";
  apply(Zxid(Epoch(2), 2), 0);
  apply(Zxid(Epoch(2), 3), 0);
  flush();
  EXPECT_TRUE(synced);
}

// It would be dropped by the network each time it is sent.
TEST_F(ForwarderTest, WhatNoMessageHoldsIsRefusedHere) {
  forwarder.on_master(kMaster, Epoch(2));
  epoch_begins(2);
  submit("before");
  state::Request long_one{.session = SessionId(9),
                          .body = state::SetDataRequest{.path = "/n", .data = Bytes(wire::peer::kFrameBytesMax, 'x')}};
  forwarder.submit(
      std::move(long_one), [this](const Reply& reply) { replies.emplace_back("long", reply.outcome.code); }, now);
  submit("behind");
  flush();
  EXPECT_EQ(replies, (std::vector<std::pair<std::string, state::Code>>{{"long", state::Code::bad_arguments}}));
  size_t items = 0;
  for (const auto& [to, message] : sent) {
    items += message.items.size();
    EXPECT_LT(encode(message).size(), wire::peer::kFrameBytesMax);
  }
  EXPECT_EQ(items, 3u) << "its place is kept, or the master would wait for it";
  apply(Zxid(Epoch(2), 2), 1);
  apply(Zxid(Epoch(2), 3), 3);
  EXPECT_EQ(replies.size(), 3u);
  EXPECT_EQ(forwarder.outstanding(), 0u);
}

}  // namespace
}  // namespace conclave::replica::forwarder_test
