#include "frontend/zookeeper/requests/throttle.h"

#include "frontend/zookeeper/testing/world.h"

namespace conclave::frontend::zookeeper {
namespace {

class ThrottleTest : public FrontEndTest {
 protected:
  // /t belongs to a tenant with these limits.
  void start_with(tenants::Limits limits) {
    all->define({{.name = "t", .subtrees = {"/t"}, .limits = limits}});
    Settings settings;
    settings.tenants = all;
    start(std::move(settings));
  }
  const tenants::Usage& usage() const { return all->defined().front()->usage; }

  static void ask(TestClient& client, int count, BytesView path = "/t", bool watch = false) {
    Bytes frames;
    for (int n = 0; n < count; ++n) {
      frames += TestClient::request(++client.xid, wire::OpCode::exists, wire::PathWatchRequest{path, watch});
    }
    client.send_raw(frames);
  }
  // Takes all answers, which must be in order; returns their number.
  static int answers(TestClient& client, int32_t* last_xid) {
    int count = 0;
    for (; !client.quiet(); ++count) EXPECT_EQ(client.next().header.xid, ++*last_xid);
    return count;
  }

  std::shared_ptr<tenants::Tenants> all = std::make_shared<tenants::Tenants>();
};

TEST_F(ThrottleTest, SessionsShareTheRateInOrderAndOthersDoNotWait) {
  start_with({.operations_per_second = 100});
  TestClient greedy = connected(), modest = connected(), other = connected();
  int32_t greedy_xid = 0, modest_xid = 0;
  ask(greedy, 1000);
  EXPECT_EQ(answers(greedy, &greedy_xid), 101);
  ask(modest, 200);
  EXPECT_EQ(other.create("/elsewhere"), wire::ErrorCode::ok);
  executor.advance(Duration::millis(1988));  // right before a turn of the greedy one
  ask(greedy, 1, "/elsewhere");
  executor.advance(Duration::millis(12));
  EXPECT_EQ(answers(greedy, &greedy_xid), 100);
  EXPECT_EQ(answers(modest, &modest_xid), 100);
  executor.advance(Duration::seconds(9));
  EXPECT_EQ(answers(greedy, &greedy_xid), 800);
  EXPECT_EQ(usage().operations, 1200u);
}

TEST_F(ThrottleTest, PingsOvertakeWhatWaits) {
  start_with({.operations_per_second = 1});
  TestClient client = connected();
  int32_t xid = 0;
  ask(client, 100);
  EXPECT_EQ(answers(client, &xid), 2);
  EXPECT_FALSE(client.pipe().paused);
  client.send_raw(TestClient::request(wire::kXidPing, wire::OpCode::ping));
  EXPECT_EQ(client.next().header.xid, wire::kXidPing);
  EXPECT_TRUE(client.quiet());

  hang_up(client);
  executor.advance(Duration::seconds(100));
  EXPECT_EQ(usage().operations, 2u);
  EXPECT_EQ(usage().sessions, 0u);
}

TEST_F(ThrottleTest, ReadingPausesWhileTooMuchWaits) {
  start_with({.operations_per_second = 1});
  TestClient client = connected();
  const Bytes path = "/t/" + Bytes(Throttle::kWaitingBytesMax / 8, 'x');
  int32_t xid = 0;
  ask(client, 20, path);
  EXPECT_TRUE(client.pipe().paused);
  executor.advance(Duration::seconds(18));
  EXPECT_EQ(answers(client, &xid), 20);
  EXPECT_FALSE(client.pipe().paused);
}

TEST_F(ThrottleTest, WhatWaitsStaysWhileTheClientDoesNotRead) {
  start_with({.operations_per_second = 100});
  TestClient client = connected();
  ASSERT_EQ(client.create("/t", Bytes(300'000, 'x')), wire::ErrorCode::ok);
  int32_t xid = client.xid;
  ask(client, 100);
  ASSERT_EQ(answers(client, &xid), 100);
  client.pipe().stuck = true;
  const uint64_t operations = usage().operations;
  for (int n = 0; n < 30; ++n) {
    client.send_raw(TestClient::request(++client.xid, wire::OpCode::get_data, wire::PathWatchRequest{"/t", false}));
  }
  executor.advance(Duration::seconds(2));
  EXPECT_EQ(usage().operations, operations + 4);
  EXPECT_EQ(client.pipe().received.size() / 300'000, 3u) << "the fourth answer is sent in part";
  client.pipe().stuck = false;
  client.pipe().unsent = 0;
  executor.advance(Duration::seconds(1));
  EXPECT_EQ(answers(client, &xid), 30);
}

TEST_F(ThrottleTest, AnswersAndThePartsOfAMultiCount) {
  start_with({.operations_per_second = 10, .bytes_per_second = 10'000});
  TestClient client = connected();
  const wire::MultiOp elsewhere{wire::OpCode::check, wire::CheckVersionRequest{"/", -1}};
  wire::MultiRequest multi{.ops = std::vector(29, elsewhere)};
  multi.ops.push_back({wire::OpCode::create, wire::CreateRequest{"/t", "", kOpen, {}}});
  client.send_raw(TestClient::multi(++client.xid, multi));
  int32_t xid = 0;
  ask(client, 1);
  executor.advance(Duration::millis(1999));
  EXPECT_EQ(answers(client, &xid), 1);
  executor.advance(Duration::seconds(10));
  EXPECT_EQ(answers(client, &xid), 1);

  ASSERT_EQ(client.set("/t", Bytes(50'000, 'x')), wire::ErrorCode::ok);
  executor.advance(Duration::seconds(10));
  ASSERT_EQ(client.call(wire::OpCode::get_data, wire::PathWatchRequest{"/t", false}).header.error, wire::ErrorCode::ok);
  ask(client, 1);
  executor.advance(Duration::seconds(4));
  EXPECT_TRUE(client.quiet());
  executor.advance(Duration::millis(100));
  EXPECT_FALSE(client.quiet());
}

TEST_F(ThrottleTest, ASessionAboveTheLimitIsRefusedUntilThereIsRoom) {
  start_with({.sessions = 1});
  TestClient first = connected(), second = connected();
  EXPECT_EQ(first.create("/t"), wire::ErrorCode::ok);
  EXPECT_EQ(second.create("/t/a"), wire::ErrorCode::quota_exceeded);
  EXPECT_EQ(second.create("/elsewhere"), wire::ErrorCode::ok);
  hang_up(first);
  EXPECT_EQ(second.create("/t/a"), wire::ErrorCode::ok);

  TestClient back = open();
  ASSERT_TRUE(back.connect({.timeout_ms = 10'000, .session = first.session, .password = first.password}));
  EXPECT_EQ(back.create("/t/b"), wire::ErrorCode::ok);
}

TEST_F(ThrottleTest, WatchesCountUntilTheyAreGone) {
  start_with({.watches = 2});
  TestClient first = connected(), second = connected();
  ask(first, 2, "/t", /*watch=*/true);
  ask(first, 1, "/elsewhere", /*watch=*/true);
  ask(second, 1, "/t/a", /*watch=*/true);
  EXPECT_EQ(usage().watches, 2u);
  ASSERT_EQ(connected().create("/t"), wire::ErrorCode::ok);
  EXPECT_EQ(usage().watches, 1u);
  ask(second, 1, "/t/b", /*watch=*/true);
  EXPECT_FALSE(second.closed());
  ask(second, 1, "/t/c", /*watch=*/true);
  EXPECT_TRUE(second.closed());
  EXPECT_FALSE(first.closed());
  EXPECT_EQ(usage().watches, 0u);
}

TEST_F(FrontEndTest, RequestsOfAllConnectionsHaveOneLimit) {
  Settings settings;
  settings.limits.outstanding_bytes_in_all_max = 10'000;
  start(std::move(settings));
  TestClient first = connected(), second = connected();
  replica.hold = true;
  for (TestClient* const client : {&first, &second}) {
    Bytes frames;
    for (int n = 0; n < 10; ++n) {
      frames += TestClient::request(++client->xid, wire::OpCode::set_data, wire::SetDataRequest{"/", Bytes(4000, 'x')});
    }
    client->send_raw(frames);
  }
  EXPECT_EQ(server->figures().requests, 4u);  // three of the first, and one of every other
  replica.hold = false;
  replica.let_go();
  executor.run();
  for (int32_t xid = 1; xid <= 10; ++xid) {
    EXPECT_EQ(first.next().header.xid, xid);
    EXPECT_EQ(second.next().header.xid, xid);
  }
}

}  // namespace
}  // namespace conclave::frontend::zookeeper
