// The order of a session's requests, replies and reads (P1 to P4).
#include "frontend/zookeeper/testing/world.h"

namespace conclave::frontend::zookeeper {
namespace {

using wire::CreateMode;
using wire::ErrorCode;
using wire::OpCode;
using wire::PathRequest;
using wire::PathWatchRequest;

TEST_F(FrontEndTest, PipelinedWritesAreSubmittedAtOnceAndAnsweredInOrder) {
  TestClient client = connected();
  replica.hold = true;
  replica.requests.clear();
  client.send_raw(TestClient::request(1, OpCode::create, wire::CreateRequest{"/a", "1", kOpen}) +
                  TestClient::request(2, OpCode::get_data, PathWatchRequest{"/a"}) +
                  TestClient::request(3, OpCode::set_data, wire::SetDataRequest{"/a", "22"}) +
                  TestClient::request(4, OpCode::get_data, PathWatchRequest{"/a"}) +
                  TestClient::request(wire::kXidPing, OpCode::ping) +
                  TestClient::request(5, OpCode::sync, PathRequest{"/a"}));
  EXPECT_EQ(replica.requests.size(), 2u);  // both writes are on their way
  EXPECT_TRUE(client.quiet());

  replica.let_go(1);
  executor.run();
  EXPECT_EQ(client.next().header.xid, 1);
  const Frame first = client.next();
  EXPECT_EQ(first.header.xid, 2);
  EXPECT_EQ(body_of<wire::GetDataResponse>(first).data, "1");
  EXPECT_TRUE(client.quiet());

  replica.let_go();
  executor.run();
  EXPECT_EQ(client.next().header.xid, 3);
  const Frame second = client.next();
  EXPECT_EQ(second.header.xid, 4);
  EXPECT_EQ(body_of<wire::GetDataResponse>(second).data, "22");
  EXPECT_EQ(client.next().header.xid, wire::kXidPing);
  const Frame synced = client.next();
  EXPECT_EQ(synced.header.xid, 5);
  EXPECT_EQ(body_of<wire::PathResponse>(synced).path, "/a");
  EXPECT_TRUE(client.quiet());
}

TEST_F(FrontEndTest, ALongMultiKeepsItsPlaceBehindAnUnansweredWrite) {
  TestClient client = connected();
  wire::MultiRequest multi;
  multi.ops.assign(10'000, {OpCode::set_data, wire::SetDataRequest{"/a", "x"}});
  replica.hold = true;
  client.send_raw(TestClient::request(1, OpCode::create, wire::CreateRequest{"/a", "", kOpen}) +
                  TestClient::multi(2, multi) + TestClient::request(3, OpCode::exists, PathWatchRequest{"/a"}));
  replica.let_go();
  executor.advance(Duration::seconds(1));
  for (const int32_t xid : {1, 2, 3}) EXPECT_EQ(client.next().header.xid, xid);
}

// A sync's barrier lies before the session's later writes, so that a read behind the sync must not see them. They stay
// here until the sync is answered.
TEST_F(FrontEndTest, WritesBehindASyncAreSubmittedWhenTheReadsBehindItAreAnswered) {
  TestClient client = connected();
  client.create("/a", "0");
  replica.hold = true;
  replica.requests.clear();
  const auto set = [](int32_t xid, BytesView data) {
    return TestClient::request(xid, OpCode::set_data, wire::SetDataRequest{"/a", data});
  };
  const auto get = [](int32_t xid) { return TestClient::request(xid, OpCode::get_data, PathWatchRequest{"/a"}); };
  client.send_raw(set(1, "1") + TestClient::request(2, OpCode::sync, PathRequest{"/a"}) + get(3) + set(4, "4") +
                  get(5) + set(6, "6") + TestClient::request(7, OpCode::sync, PathRequest{"/a"}) + get(8) +
                  set(9, "9") + TestClient::request(10, OpCode::close_session));
  EXPECT_EQ(replica.requests.size(), 1u);
  EXPECT_EQ(replica.held(), 3u);  // the first write and both syncs
  const auto data_of = [&](int32_t xid) {
    const Frame frame = client.next();
    EXPECT_EQ(frame.header.xid, xid);
    return Bytes(body_of<wire::GetDataResponse>(frame).data);
  };

  replica.complete_held(1);  // the first sync, before the write in front of it
  executor.run();
  EXPECT_TRUE(client.quiet());
  EXPECT_EQ(replica.requests.size(), 1u);
  replica.let_go(1);  // the write: the sync and the read behind it are answered too
  executor.run();
  EXPECT_EQ(client.next().header.xid, 1);
  EXPECT_EQ(client.next().header.xid, 2);
  EXPECT_EQ(data_of(3), "1");
  EXPECT_TRUE(client.quiet());
  ASSERT_EQ(replica.requests.size(), 3u);  // up to the next sync, in order
  EXPECT_EQ(std::get<state::SetDataRequest>(replica.requests[1].body).data, "4");
  EXPECT_EQ(std::get<state::SetDataRequest>(replica.requests[2].body).data, "6");

  replica.let_go(1);  // the second sync, submitted long ago
  replica.let_go(1);
  executor.run();
  EXPECT_EQ(client.next().header.xid, 4);
  EXPECT_EQ(data_of(5), "4");
  EXPECT_TRUE(client.quiet());
  replica.let_go(1);
  executor.run();
  EXPECT_EQ(client.next().header.xid, 6);
  EXPECT_EQ(client.next().header.xid, 7);
  EXPECT_EQ(data_of(8), "6");
  EXPECT_TRUE(client.quiet());
  ASSERT_EQ(replica.requests.size(), 5u);
  EXPECT_TRUE(std::holds_alternative<state::CloseSessionRequest>(replica.requests[4].body));

  replica.let_go();
  executor.run();
  EXPECT_EQ(client.next().header.xid, 9);
  EXPECT_EQ(client.next().header.xid, 10);
  EXPECT_TRUE(client.closed());
}

TEST_F(FrontEndTest, AWriteAfterAnAnsweredSyncIsSubmittedAtOnce) {
  TestClient client = connected();
  EXPECT_EQ(client.call(OpCode::sync, PathRequest{"/"}).header.error, ErrorCode::ok);
  replica.hold = true;
  replica.requests.clear();
  client.send_raw(TestClient::request(1, OpCode::create, wire::CreateRequest{"/a", "", kOpen}));
  EXPECT_EQ(replica.requests.size(), 1u);
}

TEST_F(FrontEndTest, ASyncThatFailsDropsTheWritesBehindIt) {
  TestClient client = connected();
  replica.hold = true;
  replica.requests.clear();
  client.send_raw(TestClient::request(1, OpCode::sync, PathRequest{"/"}) +
                  TestClient::request(2, OpCode::create, wire::CreateRequest{"/a", "", kOpen}));
  replica.fail_held(0, state::Code::connection_loss);
  executor.run();
  EXPECT_TRUE(client.closed());
  EXPECT_TRUE(replica.requests.empty());
  const metrics::CallTable& calls = server->calls();
  for (const OpCode op : {OpCode::sync, OpCode::create}) {
    EXPECT_EQ(calls.count(calls.methods().index_of(op), calls.results().index_of(wire::ErrorCode::connection_loss)),
              1u);
  }
}

TEST_F(FrontEndTest, ACompletionOutOfOrderWaitsForTheOnesBeforeIt) {
  TestClient client = connected();
  replica.hold = true;
  client.send_raw(TestClient::request(1, OpCode::create, wire::CreateRequest{"/a", "", kOpen}) +
                  TestClient::request(2, OpCode::delete_node, wire::DeleteRequest{"/none"}));
  replica.fail_held(1, state::Code::no_node);
  executor.run();
  EXPECT_TRUE(client.quiet());
  replica.let_go();
  executor.run();
  EXPECT_EQ(client.next().header.xid, 1);
  const Frame second = client.next();
  EXPECT_EQ(second.header.xid, 2);
  EXPECT_EQ(second.header.error, ErrorCode::no_node);
}

TEST_F(FrontEndTest, LocalErrorsKeepTheirPlaceInTheOrder) {
  TestClient client = connected();
  replica.hold = true;
  client.send_raw(TestClient::request(1, OpCode::create, wire::CreateRequest{"/a", "", kOpen}) +
                  TestClient::request(2, OpCode::create, wire::CreateRequest{"/b", "", kOpen, CreateMode(77)}) +
                  TestClient::request(3, OpCode::set_data, int32_t{5}));
  EXPECT_TRUE(client.quiet());
  replica.let_go();
  executor.run();
  EXPECT_EQ(client.next().header.xid, 1);
  EXPECT_EQ(client.next().header.error, ErrorCode::bad_arguments);
  EXPECT_EQ(client.next().header.error, ErrorCode::marshalling_error);
}

TEST_F(FrontEndTest, RepliesOfOneTurnLeaveInOneWrite) {
  TestClient client = connected();
  client.pipe().writes = 0;
  Bytes many;
  for (int32_t i = 1; i <= 10; ++i) many += TestClient::request(i, OpCode::exists, PathWatchRequest{"/"});
  client.send_raw(many);
  EXPECT_EQ(client.pipe().writes, 1u);
  for (int32_t i = 1; i <= 10; ++i) EXPECT_EQ(client.next().header.xid, i);
}

TEST_F(FrontEndTest, ReplyZxidIsTheLastAppliedAndNeverGoesBack) {
  TestClient client = connected();
  Zxid last;
  for (int round = 0; round < 3; ++round) {
    replica.apply(state::SetDataRequest{.path = "/zookeeper/quota", .data = ""});
    client.create("/a" + std::to_string(round));
    const Frame frame = client.call(OpCode::exists, PathWatchRequest{"/"});
    EXPECT_EQ(frame.header.zxid, replica.state().last_zxid());
    EXPECT_GT(frame.header.zxid, last);
    last = frame.header.zxid;
  }
}

// The replica was removed by this very request. The client tells the next server the zxid of the answer, so that one
// sends it no event from before.
class LeavingTest : public FrontEndTest {
 protected:
  // The client asks for the removal of this replica, and is answered by the transaction `after` the last one here.
  void have_it_removed(TestClient& client, uint64_t after) {
    const state::OpOutcome set{.kind = state::OpKind::set_data, .path = "server.2=...", .stat = {.version = -1}};
    replica.hold = true;
    client.send_raw(TestClient::request(9, OpCode::reconfig, wire::ReconfigRequest{.leaving_servers = "1"}));
    replica.answer_held(0, {.outcome = {.code = state::Code::ok, .ops = {set}},
                            .zxid = Zxid(replica.state().last_zxid().value + after),
                            .last = true});
    executor.run();
  }
};

TEST_F(LeavingTest, AReadBehindALongMultiIsNotAnsweredFromTheOlderState) {
  start();
  TestClient client = connected();
  wire::MultiRequest multi;
  multi.ops.assign(3000, {OpCode::delete_node, wire::DeleteRequest{"/a"}});
  replica.hold = true;
  client.send_raw(TestClient::multi(1, multi) + TestClient::request(2, OpCode::exists, wire::PathWatchRequest{"/a"}));
  replica.answer_held(0, {.outcome = {.ops = {3000, state::OpOutcome{.kind = state::OpKind::remove}}},
                          .zxid = Zxid(replica.state().last_zxid().value + 1),
                          .last = true});
  executor.advance(Duration::seconds(1));
  EXPECT_EQ(client.next().header.xid, 1);
  EXPECT_TRUE(client.quiet());
  EXPECT_TRUE(client.closed());
}

TEST_F(LeavingTest, AnswersOnlyAClientThatMissesNothing) {
  start({.reconfig_enabled = true});
  for (const auto& [watched, after, answered] :
       {std::tuple("", 3, true), {"/a", 1, true}, {"/a", 3, false}, {"/zookeeper/config", 1, true}}) {
    replica.hold = false;
    TestClient client = connected();
    if (*watched != '\0') client.call(OpCode::exists, wire::PathWatchRequest{watched, true});
    have_it_removed(client, static_cast<uint64_t>(after));
    EXPECT_EQ(client.closed(), after != 1);
    executor.advance(Duration::seconds(1));
    EXPECT_TRUE(client.closed());
    if (std::string_view(watched) == "/zookeeper/config") {
      EXPECT_EQ(client.event(), "NodeDataChanged /zookeeper/config");
    }
    if (!answered) {
      EXPECT_TRUE(client.quiet()) << watched;
      continue;
    }
    const Frame frame = client.next();
    EXPECT_EQ(frame.header.xid, 9);
    EXPECT_EQ(frame.header.zxid.value, replica.state().last_zxid().value + static_cast<uint64_t>(after));
    EXPECT_TRUE(frame.body.find("server.2=...") != Bytes::npos);
  }
}

// Clients read the new members before they look for another server.
TEST_F(LeavingTest, ReadsAreAnsweredForAMoment) {
  start({.reconfig_enabled = true});
  TestClient other = connected(), client = connected();
  ASSERT_EQ(other.create("/a", "x"), ErrorCode::ok);
  have_it_removed(client, 1);
  const Zxid answered = client.next().header.zxid;
  replica.set_serving(false);
  executor.run();
  EXPECT_TRUE(other.closed());
  const Frame members = client.call(OpCode::get_data, PathWatchRequest{"/zookeeper/config"});
  EXPECT_EQ(body_of<wire::GetDataResponse>(members).data, "server.2=...");
  EXPECT_EQ(members.header.zxid, answered);
  EXPECT_EQ(client.call(OpCode::exists, PathWatchRequest{"/zookeeper/config"}).header.error, ErrorCode::ok);
  EXPECT_EQ(body_of<wire::GetDataResponse>(client.call(OpCode::get_data, PathWatchRequest{"/a"})).data, "x");
  EXPECT_FALSE(client.closed());
  replica.requests.clear();
  client.send_raw(TestClient::request(20, OpCode::delete_node, wire::DeleteRequest{"/a"}));
  EXPECT_TRUE(client.closed()) << "it must ask another one";
  EXPECT_TRUE(client.quiet());
  EXPECT_TRUE(replica.requests.empty()) << "nothing may be done here that it does not hear of";
}

// Within TLS a write becomes a record, and some clients read one frame of each.
TEST_F(FrontEndTest, WithinTlsEachFrameIsWrittenByItself) {
  TestClient client = connected();
  client.create("/a", "0");
  client.call(OpCode::get_data, PathWatchRequest{"/a", true});
  client.pipe().encrypted = true;
  client.pipe().writes = 0;
  client.send_raw(TestClient::request(7, OpCode::set_data, wire::SetDataRequest{"/a", "1"}) +
                  TestClient::request(8, OpCode::get_data, PathWatchRequest{"/a"}));
  executor.run();
  EXPECT_EQ(client.event(), "NodeDataChanged /a");
  EXPECT_EQ(client.next().header.xid, 7);
  EXPECT_EQ(client.next().header.xid, 8);
  EXPECT_EQ(client.pipe().writes, 3u);
}

}  // namespace
}  // namespace conclave::frontend::zookeeper
