#include <gtest/gtest.h>

#include "frontend/zookeeper/testing/world.h"

namespace conclave::frontend::zookeeper {
namespace {

// The client has a session timeout of 12 s, and its heartbeats are confirmed only when the test says so.
class HeartbeatsTest : public FrontEndTest {
 protected:
  TestClient holder(bool accepts_read_only = false) {
    replica.touch_batch = 1;
    TestClient client = open();
    EXPECT_TRUE(client.connect({.timeout_ms = 12'000, .read_only = accepts_read_only}).has_value());
    return client;
  }
  void wait_ms(int64_t ms) { executor.advance(Duration::millis(ms)); }
  // Returns whether the ping was answered at once.
  bool ping_after_ms(TestClient& client, int64_t ms) {
    wait_ms(ms);
    client.send_raw(TestClient::request(wire::kXidPing, wire::OpCode::ping));
    return client.take_message().has_value();
  }
  void confirm() {
    replica.confirm_touches();
    executor.run();
  }
};

TEST_F(HeartbeatsTest, ACutOffReplicaStopsAnsweringAndThenCloses) {
  TestClient client = holder();
  EXPECT_TRUE(ping_after_ms(client, 3900));
  EXPECT_FALSE(ping_after_ms(client, 200));
  wait_ms(3800);
  EXPECT_FALSE(client.closed());
  wait_ms(400);
  EXPECT_TRUE(client.closed());
  EXPECT_TRUE(client.quiet());
}

TEST_F(HeartbeatsTest, PunctualPingsNeverWait) {
  TestClient client = holder();
  for (int i = 0; i < 10; ++i) {
    EXPECT_TRUE(ping_after_ms(client, 4002));
    confirm();
  }
  EXPECT_EQ(replica.expedited_batch, 0U);
}

TEST_F(HeartbeatsTest, ALatePingIsAnsweredOnceItIsConfirmed) {
  TestClient client = holder();
  EXPECT_FALSE(ping_after_ms(client, 9000));
  EXPECT_EQ(replica.expedited_batch, 1U);
  wait_ms(1000);
  confirm();
  EXPECT_EQ(client.next().header.xid, wire::kXidPing);
  EXPECT_TRUE(ping_after_ms(client, 2900));
  EXPECT_FALSE(ping_after_ms(client, 200)) << "the time counts from the ping, not from its confirmation";
}

TEST_F(HeartbeatsTest, AConfirmationDoesNotCountForTheSessionsThatItExcepts) {
  TestClient excepted = holder();
  TestClient other = holder();
  EXPECT_FALSE(ping_after_ms(excepted, 5000));
  const std::array except{replica.touched.back()};
  EXPECT_FALSE(ping_after_ms(other, 0));
  replica.confirm_touches(except);
  executor.run();
  EXPECT_TRUE(excepted.quiet());
  EXPECT_EQ(other.next().header.xid, wire::kXidPing);
  confirm();
  EXPECT_EQ(excepted.next().header.xid, wire::kXidPing);
}

TEST_F(HeartbeatsTest, ABusyClientIsServedWhileConfirmationsLag) {
  TestClient client = holder();
  for (uint64_t batch = 1; batch < 200; ++batch) {
    replica.touch_batch = batch + 5;
    ASSERT_TRUE(ping_after_ms(client, 100));
    server->on_touches_confirmed(batch, {});
  }
}

TEST_F(HeartbeatsTest, ASilentClientGetsItsEventAndIsClosedBeforeItsSessionExpires) {
  TestClient client = holder();
  client.call(wire::OpCode::exists, wire::PathWatchRequest{"/a", true});
  confirm();
  wait_ms(7000);
  connected().create("/a");
  EXPECT_EQ(client.event(), "NodeCreated /a");
  wait_ms(4800);
  EXPECT_TRUE(client.closed());
}

TEST_F(HeartbeatsTest, ASessionThatIsGrantedTooLateIsNotReported) {
  replica.hold = true;
  TestClient client = open();
  EXPECT_FALSE(client.connect({.timeout_ms = 12'000}).has_value());
  wait_ms(11'600);
  replica.let_go();
  executor.run();
  EXPECT_TRUE(client.closed());
  EXPECT_TRUE(client.quiet());
}

TEST_F(HeartbeatsTest, AClientWaitsForAMasterForAThirdOfItsTimeout) {
  TestClient patient = holder();
  TestClient hasty = open();
  ASSERT_TRUE(hasty.connect({.timeout_ms = 6000}));
  replica.masterless_for = Duration::seconds(2);
  replica.set_serving(false);
  wait_ms(300);
  EXPECT_TRUE(hasty.closed());
  EXPECT_FALSE(patient.closed());
  EXPECT_FALSE(open().connect());
  replica.masterless_for = Duration::seconds(4);
  wait_ms(300);
  EXPECT_TRUE(patient.closed());
}

TEST_F(HeartbeatsTest, AWaitingClientContinuesWithTheMasterAndLeavesAFailedReplica) {
  TestClient client = holder();
  for (const bool finds_master : {true, false}) {
    replica.masterless_for = Duration::seconds(2);
    replica.set_serving(false);
    wait_ms(500);
    replica.masterless_for.reset();
    replica.set_serving(finds_master);
    wait_ms(500);
    EXPECT_EQ(client.closed(), !finds_master);
  }
}

TEST_F(HeartbeatsTest, ReadOnlyClientsNeedNoMaster) {
  start({.read_only_mode_enabled = true});
  replica.set_serving(false);
  TestClient client = holder(/*accepts_read_only=*/true);
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(ping_after_ms(client, 5000));
}

}  // namespace
}  // namespace conclave::frontend::zookeeper
