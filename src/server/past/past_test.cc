#include "server/past/past.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "env/testing/fakes.h"
#include "replica/testing/fake_replica.h"

namespace conclave::server {
namespace {

class PastTest : public ::testing::Test {
 protected:
  // What is said of `question`, sentence by sentence.
  std::vector<std::string> told(const std::string& question) const {
    std::vector<std::string> out;
    const nlohmann::json answered = answer(question);
    for (const auto& event : answered["events"]) out.push_back(event["text"]);
    return out;
  }
  nlohmann::json answer(const std::string& question) const { return nlohmann::json::parse(past.answer(question)); }
  SessionId open() {
    const SessionId session = replica.new_session_id();
    ask({}, state::CreateSessionRequest{.id = session, .password = Bytes(16, 'p'), .timeout_ms = 4000});
    return session;
  }
  void make(std::string path) {
    ask({}, state::CreateRequest{.path = std::move(path), .acl = {{state::kAllPermissions, "world", "anyone"}}});
  }
  void ask(SessionId session, state::RequestBody body) {
    replica.submit({.session = session, .identities = state::super_identities(), .body = std::move(body)},
                   [](const replica::Reply&) {});
    executor.run();
  }

  env::FakeClock clock;
  env::FakeExecutor executor{&clock};
  replica::FakeReplica replica{&executor};
  Past past{clock, replica};
};

TEST_F(PastTest, OnlyTheLatestEventsOfOneSessionAreTold) {
  for (int i = 0; i < 600; ++i, clock.time = clock.time + Duration::millis(1)) {
    past.on_connection_ended(SessionId(0x101), "10.0.0.5:41234", "Connection reset by peer");
  }
  EXPECT_EQ(told("0x101").size(), 500U);
  EXPECT_EQ(answer("0x101")["since_ms"], clock.wall_ms() - 501);
}

TEST_F(PastTest, ASessionExpiresAndItsLockIsLost) {
  make("/nightly");
  const SessionId session = open();
  ask(session, state::AcquireLockRequest{.path = "/nightly", .handle = 1, .delay_ms = 2000});
  EXPECT_EQ(answer("/nightly")["state"], "Session 0x101 holds the lock.");
  past.on_connection_ended(session, "10.0.0.5:41234", "Connection reset by peer");
  EXPECT_EQ(answer("0x101")["state"],
            "The session is open. Its timeout is 4 s, and its client last connected to replica 1.");
  replica.apply(state::CloseSessionRequest{.expired = true}, session);

  EXPECT_EQ(
      told("0x101"),
      (std::vector<std::string>{
          "The connection from client 10.0.0.5:41234 to replica 1 was lost: Connection reset by peer.",
          "The session expired: no heartbeat for 4 s, its timeout. The client was last connected to replica 1."}));
  EXPECT_EQ(told("/nightly").front(),
            "Session 0x101 lost the lock because the session expired. No client could acquire the lock during the "
            "lock-delay of 2 s.");
  EXPECT_EQ(answer("/nightly")["state"],
            "Session 0x101 has lost the lock, and the lock stays unavailable until its lock-delay ends.");
  replica.apply(state::EndLockDelayRequest{.path = "/nightly", .session = session, .handle = 1});
  EXPECT_EQ(told("/nightly")[1], "The lock-delay ended, and the lock became available.");
  EXPECT_EQ(answer("/nightly")["state"], "The lock is free.");
}

TEST_F(PastTest, TheEndOfASessionWithManyLocksIsReportedOnceWithItsReason) {
  for (const bool expired : {false, true}) {
    const SessionId session = open();
    for (uint64_t handle = 1; handle <= 2000; ++handle) {
      const std::string path = "/l" + std::to_string(handle);
      make(path);
      ask(session, state::AcquireLockRequest{.path = path, .handle = handle, .delay_ms = 100});
    }
    replica.apply(state::CloseSessionRequest{.expired = expired}, session);
    // A new master continues in this way.
    while (replica.state().session(session)) replica.apply(state::CloseSessionRequest{.expired = true}, session);
    const std::vector<std::string> events = told(expired ? "0x102" : "0x101");
    ASSERT_EQ(events.size(), 1U);
    EXPECT_TRUE(
        events[0].starts_with(expired ? "The session either expired (timeout 4 s)" : "The client closed the session."))
        << events[0];
    EXPECT_EQ(told("/l1").front().contains("lost the lock"), expired) << told("/l1").front();
  }
}

TEST_F(PastTest, AStallIsNamedOnlyIfTheMastershipEndedWithIt) {
  int ballot = 0;
  const auto elect = [&](uint8_t master, int64_t seconds_after_stall) {
    clock.time = clock.time + Duration::seconds(60);
    past.on_stall({clock.wall_ms(), Duration::millis(400), Duration::millis(390), "etcd range"});
    clock.time = clock.time + Duration::seconds(seconds_after_stall);
    past.on_role(
        {.role = master == 1 ? "master" : "follower", .master = ReplicaId(master), .ballot = std::to_string(++ballot)});
    return answer("")["events"].back().value("cause", "");
  };
  EXPECT_EQ(elect(1, 0), "");
  EXPECT_EQ(
      elect(2, 0),
      "The event loop of replica 1 had stalled for 400 ms (390 ms of CPU time) while running this task: etcd range.");
  EXPECT_EQ(elect(1, 0), "");
  EXPECT_EQ(elect(2, 5), "");
}

TEST_F(PastTest, AClientClosesItsSession) {
  make("/a");
  make("/b");
  const SessionId session = open();
  ask(session, state::AcquireLockRequest{.path = "/a", .handle = 1, .delay_ms = 2000});
  ask(session, state::AcquireLockRequest{.path = "/b", .handle = 2});
  ask(session, state::ReleaseLockRequest{.path = "/b", .handle = 2});
  ask(session, state::CloseSessionRequest{});
  EXPECT_EQ(told("101"), std::vector<std::string>{"The client closed the session."});
  EXPECT_EQ(told("/a").back(), "The lock was released because its holder, session 0x101, ended.");
  EXPECT_EQ(told("/b").back(), "Session 0x101 released the lock.");
}

TEST_F(PastTest, ALockGoesWithItsNode) {
  make("/a");
  const SessionId holder = open(), other = open();
  ask(holder, state::AcquireLockRequest{.path = "/a", .handle = 1});
  ask(other, state::DeleteRequest{.path = "/a"});
  EXPECT_EQ(told("/a").front(), "Session 0x101 lost the lock because session 0x102 deleted the lock's node.");
}

TEST_F(PastTest, WhatIsNotKnownHasNoEventsAndSaysSinceWhen) {
  const nlohmann::json nothing = answer("0xabc");
  EXPECT_TRUE(nothing["events"].empty());
  EXPECT_EQ(nothing["state"], "");
  EXPECT_EQ(nothing["since_ms"], clock.wall_ms());
  clock.time = clock.time + Duration::seconds(7);
  replica.state_replaced();
  EXPECT_EQ(answer("0xabc")["since_ms"], clock.wall_ms()) << "what a snapshot skips was not seen";
  EXPECT_TRUE(answer("what is this").contains("error"));
}

}  // namespace
}  // namespace conclave::server
