// Single situations, with the shipped client and a simulated cell: wrong addresses, restarts, hung services, and a cell
// that is away. The rules of the trials are checked in each.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <optional>

#include "sim/group/machines.h"

namespace conclave::sim::group::situations_test {
namespace {

using testing::HasSubstr;

const env::Address kLoopback{.host = "127.0.0.1", .port = 7401};
constexpr size_t kListener = 3;

class GroupSituations : public testing::Test {
 protected:
  void TearDown() override {
    for (const check::Violation& it : machines.rules().violations()) ADD_FAILURE() << it.checker << ": " << it.what;
  }

  void run(int64_t seconds) { machines.world().run_for(Duration::seconds(seconds)); }
  Process& at(size_t machine) { return *machines.at(machine); }
  const View& view() { return machines.rules().newest(); }
  void start(size_t machine, const std::optional<env::Address>& address = {}) {
    machines.start(machine, address);
    run(1);
  }
  void send(size_t machine, int messages, size_t bytes = 10) {
    for (int i = 0; i < messages; ++i) {
      at(machine).multicast(Order::safe, bytes);
      machines.world().run_for(Duration::millis(10));
    }
  }
  void expect_heard(size_t member) {
    EXPECT_EQ(at(kListener).position(), at(member).position());
    EXPECT_EQ(at(kListener).state().in_order, at(member).state().in_order);
  }

  Machines machines{
      {.members = 3, .listeners = 1, .settings = {.path = {}, .name = {}, .address = {}, .backlog_max = 8192}}};
};

// --- addresses

TEST_F(GroupSituations, TheSameAddressOnAnotherMachineDoesNotRestartTheGroup) {
  start(0, kLoopback);
  start(1, kLoopback);
  run(10);
  EXPECT_EQ(view().number, 1U);
  EXPECT_THAT(at(1).waits_for(), HasSubstr("still has a session"));
  machines.kill(0);
  run(10);
  EXPECT_NE(at(1).member(), nullptr);
}

TEST_F(GroupSituations, NorWhenBothStartAtOnce) {
  machines.start(0, kLoopback);
  machines.start(1, kLoopback);
  run(10);
  EXPECT_EQ(view().number, 1U);
}

TEST_F(GroupSituations, NorAfterTheSessionsHaveExpired) {
  start(0, kLoopback);
  machines.host(0).pause_for(Cell::kLease * 3);
  run(12);
  start(1, kLoopback);
  run(10);
  EXPECT_EQ(view().number, 1U);
}

TEST_F(GroupSituations, OnTheSameMachineItRestartsAtOnce) {
  start(0, kLoopback);
  start(0, kLoopback);
  EXPECT_NE(at(0).member(), nullptr);
}

TEST_F(GroupSituations, ANewcomerThatCannotBeReachedIsToldSo) {
  start(0);
  start(1, kLoopback);
  run(10);
  EXPECT_EQ(view().number, 1U);
  EXPECT_EQ(at(1).loads(), 0U);
  EXPECT_THAT(at(1).waits_for(), HasSubstr("cannot connect to this process at 127.0.0.1:7401"));
}

TEST_F(GroupSituations, ANewcomerThatOnlySomeCanReachBacksOff) {
  start(0);
  start(1);
  machines.reject(0, 2);
  start(2);
  run(10);
  EXPECT_LT(view().number, 20U);
}

// --- restarts

TEST_F(GroupSituations, AnExpelledMemberDoesNotRestartTheGroupWithItsOldState) {
  start(0);
  start(1);
  send(0, 3);
  machines.host(1).pause_for(Duration::seconds(3));
  run(2);
  send(0, 3);
  at(0).leave();
  run(5);
  EXPECT_TRUE(view().members.empty());
  EXPECT_THAT(at(1).waits_for(), HasSubstr("out of date"));
  start(2);
  run(2);
  EXPECT_EQ(view().members.size(), 2U);
  EXPECT_EQ(at(1).state(), State());
}

TEST_F(GroupSituations, ANewcomerWithTheWholeStateContinuesAfterTheLastMember) {
  start(0);
  send(0, 3);
  machines.start(1);
  at(1).hang(true);
  run(1);
  at(0).leave();
  run(1);
  EXPECT_NE(at(1).member(), nullptr);
  EXPECT_EQ(at(1).state(), at(0).state());
}

TEST_F(GroupSituations, ANewcomerWithAnOlderStateIsRefused) {
  start(0);
  machines.start(1);
  at(1).hang(true);
  run(1);
  machines.world().cut(Machines::host_of(0), Machines::host_of(1));
  send(0, 3);
  at(0).leave();
  run(4);
  EXPECT_TRUE(at(1).is_refused());
}

TEST_F(GroupSituations, AListenerGivesUpItsStateWhenTheGroupRestarts) {
  start(0);
  start(kListener);
  send(0, 3);
  at(0).leave();
  run(1);
  start(1);
  expect_heard(1);
}

// --- listeners

TEST_F(GroupSituations, APausedListenerMissesNothing) {
  start(0);
  start(kListener);
  machines.host(kListener).pause_for(Duration::millis(1500));
  send(0, 200);
  expect_heard(0);
  EXPECT_EQ(at(kListener).loads(), 1U);
}

TEST_F(GroupSituations, AListenerThatAsksAgainDuringASlowSaveGetsTheLaterState) {
  start(0);
  at(0).set_save_time(Duration::seconds(1));
  machines.start(kListener);
  send(0, 50);
  machines.world().reset_connections(Machines::host_of(0), Machines::host_of(kListener));
  send(0, 50);
  run(2);
  expect_heard(0);
}

// The member learns of the new view and of the listener in one turn: the request waits for the key of that view.
TEST_F(GroupSituations, AListenerIsNotFedWhatItsStateHasAlready) {
  for (const size_t machine : {0U, 1U, 2U, 3U}) start(machine);
  machines.world().clog(Cell::kHost, Machines::host_of(1), Duration::millis(900));
  machines.host(2).pause();
  send(0, 3);
  machines.world().run_for(Duration::millis(700));
  machines.start(kListener);
  run(3);
  send(0, 3);
  expect_heard(0);
}

TEST_F(GroupSituations, AListenerNeedsNoCellToConnectAgain) {
  start(0);
  start(kListener);
  machines.world().host(Cell::kHost).pause();
  run(10);
  machines.world().reset_connections(Machines::host_of(0), Machines::host_of(kListener));
  send(0, 10);
  expect_heard(0);
  EXPECT_EQ(at(0).waits_for(), "");
}

class ListenersOnLoopback : public testing::Test {
 protected:
  Process& start(size_t machine, const std::optional<env::Address>& address = {}) {
    machines.start(machine, address);
    machines.world().run_for(Duration::seconds(2));
    return *machines.at(machine);
  }

  Machines machines{
      {.members = 1, .listeners = 6, .settings = {.path = {}, .name = {}, .address = {}, .feed = {.children_max = 2}}}};
};

TEST_F(ListenersOnLoopback, DoNotKeepOthersFromTheGroup) {
  start(0);
  for (const size_t machine : {1U, 2U, 3U, 4U}) EXPECT_EQ(start(machine, kLoopback).loads(), 1U) << machine;
  EXPECT_THAT(start(5, kLoopback).waits_for(), HasSubstr("an address that other machines can reach"));
  EXPECT_EQ(start(6).loads(), 1U);
  EXPECT_EQ(machines.at(5)->loads(), 1U) << "it listens to the one that it can reach";
}

// --- hung services

TEST_F(GroupSituations, AHungListenerStopsFollowingUntilItCatchesUp) {
  start(0);
  start(kListener);
  at(kListener).hang(true);
  send(0, 100, 1000);
  EXPECT_LT(at(kListener).position(), 40U);
  EXPECT_THAT(at(kListener).waits_for(), HasSubstr("too far behind"));
  at(kListener).hang(false);
  run(1);
  expect_heard(0);
}

TEST_F(GroupSituations, AHungMemberIsExpelledAndReturnsWhenItRuns) {
  for (const size_t machine : {0U, 1U, 2U}) start(machine);
  at(0).hang(true);
  send(1, 10, 1000);
  run(5);
  EXPECT_EQ(at(1).position(), 10U);
  EXPECT_EQ(view().number, 4U);
  EXPECT_THAT(at(0).waits_for(), HasSubstr("too far behind"));
  at(0).hang(false);
  run(1);
  EXPECT_EQ(view().members.size(), 3U);
}

TEST_F(GroupSituations, AHungMemberOfTwoIsNamedAndExpelledWhenAThirdJoins) {
  start(0);
  start(1);
  at(1).hang(true);
  send(0, 10, 1000);
  run(2);
  EXPECT_THAT(at(0).waits_for(), HasSubstr("host-1001:7400"));
  start(2);  // asks the hung one first
  start(kListener);
  run(8);
  EXPECT_NE(at(2).member(), nullptr);
  send(0, 1);
  run(2);
  EXPECT_EQ(at(2).position(), 11U);
  EXPECT_EQ(at(0).waits_for(), "");
  expect_heard(0);
}

TEST_F(GroupSituations, ASaveThatIsSlowerThanTheTimeoutSucceeds) {
  start(0);
  start(1);
  for (const size_t machine : {0U, 1U}) at(machine).set_save_time(Duration::seconds(12));
  start(2);
  run(40);
  EXPECT_NE(at(2).member(), nullptr);
}

}  // namespace
}  // namespace conclave::sim::group::situations_test
