// The sentences of docs/internals/requirements/commit.md, one machine at a time. What whole runs show is in testing/.
#include <gtest/gtest.h>

#include "commit/machine.h"

namespace conclave::commit::requirements_test {
namespace {

constexpr Site kOne{1}, kTwo{2}, kThree{3};
constexpr Instant kStart{0};
constexpr Instant kLate = kStart + Duration::seconds(100);

std::unique_ptr<Machine> site(Site self, State logged = State::init, Protocol protocol = Protocol::two_phase) {
  return make_machine(protocol, {.self = self, .participants = 3}, {.state = logged}, kStart);
}

Output tell(Machine& machine, decltype(Event::body) body, Instant now = kStart) {
  return machine.step({now, std::move(body)});
}

// What is sent, as "ready>0 ask>2".
std::string sent(const Output& output) {
  std::string out;
  for (const Envelope& envelope : output.send)
    out += (out.empty() ? "" : " ") + std::string(to_string(envelope.message)) + ">" + to_string(envelope.to);
  return out;
}

std::unique_ptr<Machine> waiting_coordinator(Protocol protocol = Protocol::two_phase) {
  auto coordinator = site(kCoordinator, State::init, protocol);
  (void)tell(*coordinator, Begin{});
  return coordinator;
}

TEST(Commit, TP01_TheLogIsWrittenBeforeAnybodyIsTold) {
  const auto coordinator = site(kCoordinator);
  const Output begun = tell(*coordinator, Begin{});
  EXPECT_EQ(begun.log, State::wait);
  EXPECT_EQ(sent(begun), "request>1 request>2 request>3");

  const auto participant = site(kOne);
  EXPECT_EQ(tell(*participant, Received{kCoordinator, Message::request}).work, Work::prepare);
  const Output voted = tell(*participant, Prepared{true});
  EXPECT_EQ(voted.log, State::ready);
  EXPECT_EQ(sent(voted), "ready>0");
}

TEST(Commit, TP02_CommitNeedsEveryVoteAndIsOverWhenAllHaveAcknowledged) {
  const auto coordinator = waiting_coordinator();
  EXPECT_EQ(sent(tell(*coordinator, Received{kOne, Message::ready})), "");
  EXPECT_EQ(sent(tell(*coordinator, Received{kOne, Message::ready})), "") << "a vote counts once";
  EXPECT_EQ(sent(tell(*coordinator, Received{kThree, Message::ready})), "");
  const Output decided = tell(*coordinator, Received{kTwo, Message::ready});
  EXPECT_EQ(decided.log, State::commit);
  EXPECT_EQ(sent(decided), "commit>1 commit>2 commit>3");

  EXPECT_FALSE(tell(*coordinator, Received{kOne, Message::done}).finished);
  EXPECT_FALSE(tell(*coordinator, Received{kThree, Message::done}).finished);
  EXPECT_EQ(sent(tell(*coordinator, Tick{}, kLate)), "commit>2");
  EXPECT_TRUE(tell(*coordinator, Received{kTwo, Message::done}).finished);
}

TEST(Commit, TP02_OneVoteAgainstAborts) {
  const auto participant = site(kTwo);
  (void)tell(*participant, Received{kCoordinator, Message::request});
  const Output against = tell(*participant, Prepared{false});
  EXPECT_EQ(against.log, State::abort);
  EXPECT_EQ(sent(against), "abort>0");

  const auto coordinator = waiting_coordinator();
  EXPECT_EQ(tell(*coordinator, Received{kTwo, Message::abort}).log, State::abort);
  EXPECT_FALSE(tell(*coordinator, Received{kTwo, Message::ready}).log);
}

TEST(Commit, TP03_ACoordinatorThatWaitsTooLongAborts) {
  const auto coordinator = waiting_coordinator();
  (void)tell(*coordinator, Received{kOne, Message::ready});
  EXPECT_FALSE(tell(*coordinator, Tick{}).log) << "it is not yet time";
  EXPECT_EQ(tell(*coordinator, Tick{}, coordinator->deadline()).log, State::abort);

  // With a cell it may only propose to.
  const auto proposer = waiting_coordinator(Protocol::paxos_commit);
  const Output late = tell(*proposer, Tick{}, proposer->deadline());
  EXPECT_EQ(late.propose, Decision::aborted);
  EXPECT_FALSE(late.log);
  EXPECT_EQ(tell(*proposer, Chosen{Decision::committed}).log, State::commit);
}

TEST(Commit, TP04_ResultsStayApartUntilTheDecision) {
  const auto participant = site(kOne);
  EXPECT_EQ(tell(*participant, Received{kCoordinator, Message::request}).work, Work::prepare);
  EXPECT_FALSE(tell(*participant, Prepared{true}).work);
  EXPECT_FALSE(tell(*participant, Received{kTwo, Message::ask}).work);
  EXPECT_EQ(tell(*participant, Received{kCoordinator, Message::commit}).work, Work::commit);
}

// Somebody asked while the results were being prepared: what was kept is dropped.
TEST(Commit, TP04_WhatIsPreparedTooLateIsDropped) {
  const auto participant = site(kOne);
  (void)tell(*participant, Received{kCoordinator, Message::request});
  EXPECT_EQ(sent(tell(*participant, Received{kTwo, Message::ask})), "abort>2");
  const Output late = tell(*participant, Prepared{true});
  EXPECT_EQ(late.work, Work::abort);
  EXPECT_EQ(sent(late), "");
}

TEST(Commit, TP05_AParticipantRecoversByItsState) {
  EXPECT_EQ(tell(*site(kOne, State::init), Recovered{}).log, State::abort);
  const Output ready = tell(*site(kOne, State::ready), Recovered{});
  EXPECT_EQ(sent(ready), "ask>0");
  EXPECT_FALSE(ready.log);
  EXPECT_EQ(tell(*site(kOne, State::commit), Recovered{}).work, Work::commit);
  EXPECT_EQ(tell(*site(kOne, State::abort), Recovered{}).work, Work::abort);
}

TEST(Commit, TP06_AReadyParticipantAsksOneAfterTheOther) {
  const auto asker = site(kTwo, State::ready);
  EXPECT_EQ(sent(tell(*asker, Tick{}, kLate)), "ask>0");
  EXPECT_EQ(sent(tell(*asker, Tick{}, kLate + Duration::seconds(1))), "ask>1");
  EXPECT_EQ(sent(tell(*asker, Received{kOne, Message::ready})), "ask>3");
  const Output blocked = tell(*asker, Received{kThree, Message::ready});
  EXPECT_EQ(sent(blocked), "");
  EXPECT_FALSE(blocked.log);
  EXPECT_EQ(sent(tell(*asker, Tick{}, kLate + Duration::seconds(2))), "ask>0");
  EXPECT_EQ(tell(*asker, Received{kOne, Message::abort}).log, State::abort);
}

TEST(Commit, TP06_WhoIsAskedAnswersByItsState) {
  EXPECT_EQ(sent(tell(*site(kOne, State::commit), Received{kTwo, Message::ask})), "commit>2");
  EXPECT_EQ(sent(tell(*site(kOne, State::abort), Received{kTwo, Message::ask})), "abort>2");
  EXPECT_EQ(sent(tell(*site(kOne, State::ready), Received{kTwo, Message::ask})), "ready>2");
  const Output both_abort = tell(*site(kOne, State::init), Received{kTwo, Message::ask});
  EXPECT_EQ(both_abort.log, State::abort);
  EXPECT_EQ(sent(both_abort), "abort>2");
}

TEST(Commit, TP07_ACoordinatorRecoversByItsLog) {
  EXPECT_EQ(sent(tell(*site(kCoordinator, State::wait), Recovered{})), "request>1 request>2 request>3");
  EXPECT_EQ(sent(tell(*site(kCoordinator, State::commit), Recovered{})), "commit>1 commit>2 commit>3");
  EXPECT_EQ(sent(tell(*site(kCoordinator, State::abort), Recovered{})), "abort>1 abort>2 abort>3");
}

TEST(Commit, TP08_WhoIsFinishedGoesOnAnswering) {
  const auto participant = site(kOne, State::ready);
  EXPECT_EQ(sent(tell(*participant, Received{kCoordinator, Message::commit})), "done>0");
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(sent(tell(*participant, Received{kThree, Message::ask})), "commit>3");
    EXPECT_EQ(sent(tell(*participant, Received{kCoordinator, Message::request})), "commit>0");
    EXPECT_EQ(sent(tell(*participant, Received{kCoordinator, Message::commit})), "done>0");
  }
  EXPECT_FALSE(tell(*participant, Received{kTwo, Message::abort}).log) << "a decision never changes";
}

TEST(Commit, TP10_InPrecommitParticipantsDecideWithoutTheCoordinator) {
  const auto one = site(kOne, State::precommit, Protocol::three_phase);
  EXPECT_EQ(sent(tell(*one, Tick{}, kLate)), "ask>0 ask>2 ask>3");
  EXPECT_FALSE(tell(*one, Received{kTwo, Message::ready}).log);
  const Output decided = tell(*one, Tick{}, one->deadline());
  EXPECT_EQ(decided.log, State::commit);
  EXPECT_EQ(sent(decided), "commit>2 commit>3");
}

}  // namespace
}  // namespace conclave::commit::requirements_test
