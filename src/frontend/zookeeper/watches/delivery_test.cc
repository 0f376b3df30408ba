// Events and removals of watches that take several turns.
#include "frontend/zookeeper/testing/world.h"

namespace conclave::frontend::zookeeper::delivery_test {

using wire::OpCode;
using wire::PathWatchRequest;

class DeliveryTest : public FrontEndTest {
 protected:
  DeliveryTest() {
    start({.limits = {.connections_per_address_max = 0}});
    connected().create("/a");
    for (int i = 0; i < 200; ++i) clients.emplace_back(connected()).call(OpCode::exists, PathWatchRequest{"/a", true});
    executor.jobs().set_slice(Duration::micros(5));
  }
  void change() { replica.apply(state::SetDataRequest{.path = "/a", .data = "x"}); }

  std::vector<TestClient> clients;
};

TEST_F(DeliveryTest, ManyEventsTakeSeveralTurnsWhileApplyingPauses) {
  change();
  executor.run_turn();
  EXPECT_GT(server->watch_count(), 100u);
  EXPECT_TRUE(replica.is_asked_to_pause);
  executor.run();
  EXPECT_FALSE(replica.is_asked_to_pause);
  for (TestClient& client : clients) {
    EXPECT_EQ(client.event(), "NodeDataChanged /a");
    EXPECT_TRUE(client.quiet());
  }
}

TEST_F(DeliveryTest, TheEventsOfOneTransactionLeaveInFewWrites) {
  std::vector<std::string> paths(50);
  wire::MultiRequest creates;
  for (size_t i = 0; i < paths.size(); ++i) paths[i] = "/a/" + std::to_string(i);
  for (const std::string& path : paths) creates.ops.push_back({OpCode::create, wire::CreateRequest{path, "", kOpen}});
  for (TestClient& client : clients) {
    client.call(OpCode::add_watch, wire::AddWatchRequest{"/a", wire::AddWatchMode::persistent_recursive});
    client.pipe().writes = 0;
  }
  connected().send_raw(TestClient::multi(1, creates));
  for (TestClient& client : clients) {
    ASSERT_LE(client.pipe().writes, 2u);
    for (const std::string& path : paths) ASSERT_EQ(client.event(), "NodeCreated " + path);
  }
}

TEST_F(DeliveryTest, AReplyDoesNotOvertakeAWaitingEventWhichDoesNotFireALaterWatch) {
  change();
  for (TestClient* client : {&clients.front(), &clients.back()}) {
    client->send_raw(TestClient::request(7, OpCode::get_data, PathWatchRequest{"/a", true}), /*run=*/false);
  }
  executor.run();
  for (TestClient* client : {&clients.front(), &clients.back()}) {
    EXPECT_EQ(client->event(), "NodeDataChanged /a");
    EXPECT_EQ(client->next().header.xid, 7);
    EXPECT_TRUE(client->quiet());
  }
  EXPECT_EQ(server->watch_count(), 2u);
}

TEST_F(DeliveryTest, WatchersThatSendRequestsDoNotAllCatchUpAtOnce) {
  for (TestClient& client : clients) {
    client.call(OpCode::add_watch, wire::AddWatchRequest{"/a", wire::AddWatchMode::persistent_recursive});
  }
  state::MultiRequest creates;
  for (int i = 0; i < 50; ++i) {
    creates.ops.emplace_back(state::CreateRequest{.path = "/a/" + std::to_string(i), .acl = {{31, "world", "anyone"}}});
  }
  replica.apply(creates);
  const auto read = [](int32_t xid) {
    return TestClient::request(xid, OpCode::get_data, PathWatchRequest{"/a", false});
  };
  size_t answered_at_once = 0;
  for (TestClient& client : clients) {
    client.pipe().received.clear();
    client.send_raw(read(7) + read(8), /*run=*/false);
    answered_at_once += client.pipe().received.size() > 1000 ? 1 : 0;
  }
  EXPECT_EQ(answered_at_once, 1u);
  executor.advance(Duration::millis(200));
  for (TestClient& client : clients) {
    for (int i = 0; i < 50; ++i) ASSERT_EQ(client.event(), "NodeCreated /a/" + std::to_string(i));
    EXPECT_EQ(client.next().header.xid, 7);
    EXPECT_EQ(client.next().header.xid, 8);
  }
}

TEST_F(DeliveryTest, EventsKeepTheirOrderIfTheReplicaDoesNotPause) {
  for (TestClient& client : clients) {
    client.call(OpCode::add_watch, wire::AddWatchRequest{"/", wire::AddWatchMode::persistent_recursive});
  }
  change();
  const Zxid changed = replica.state().last_zxid();
  replica.apply(state::DeleteRequest{.path = "/a"});
  executor.run();
  for (TestClient& client : clients) {
    EXPECT_EQ(client.event(), "NodeDataChanged /a");
    EXPECT_EQ(client.event_zxid, changed);
    EXPECT_EQ(client.event(), "NodeDeleted /a");
    EXPECT_TRUE(client.quiet());
  }
}

TEST_F(DeliveryTest, TheWatchesOfAClosedConnectionAreRemovedInSlices) {
  for (int i = 0; i < 1000; ++i) clients[0].call(OpCode::exists, PathWatchRequest{"/n" + std::to_string(i), true});
  clients[0].pipe().handler->on_closed({ErrorKind::closed, "end of stream"});
  executor.run_turn();
  EXPECT_GT(server->watch_count(), 1000u);
  change();
  executor.run();
  EXPECT_EQ(server->watch_count(), 0u);
  EXPECT_EQ(executor.memory().used(env::Use::watches), 0u);
}

}  // namespace conclave::frontend::zookeeper::delivery_test
