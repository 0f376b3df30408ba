// Answers that are made while the client reads them, and reads that take several turns.
#include <gmock/gmock.h>

#include "frontend/zookeeper/testing/world.h"

namespace conclave::frontend::zookeeper::long_answers_test {

using wire::ErrorCode;
using wire::OpCode;
using wire::PathWatchRequest;

class LongAnswersTest : public FrontEndTest {
 protected:
  // A node with 300 children, whose names take 3 MB.
  void make_crowd(TestClient& client, const std::string& at) {
    ASSERT_EQ(client.create(at), ErrorCode::ok);
    for (int i = 0; i < 300; ++i) {
      ASSERT_EQ(client.create(at + "/" + std::to_string(i) + std::string(10'000, at.back())), ErrorCode::ok);
    }
  }
  // Asks for the children while the client's socket takes nothing.
  void ask(TestClient& client, const std::string& at) {
    client.pipe().stuck = true;
    client.send_raw(TestClient::request(1, OpCode::get_children, PathWatchRequest{at}));
  }
  // Reads up to 100 kB every 5 ms, until nothing has come for a while; the most that the stream held.
  size_t read_slowly(TestClient& client) {
    size_t most = 0;
    for (int idle = 0; idle < 30; executor.advance(Duration::millis(5))) {
      idle = client.pipe().unsent > 0 ? 0 : idle + 1;
      most = std::max(most, client.pipe().unsent);
      client.pipe().unsent -= std::min<size_t>(client.pipe().unsent, 100'000);
    }
    return most;
  }
  static size_t names(TestClient& client) { return body_of<wire::GetChildrenResponse>(client.next()).children.size(); }
  size_t response_bytes() { return executor.memory().used(env::Use::responses); }
  // Every job yields after a few items from here on.
  void shorten_slices() { executor.jobs().set_slice(Duration::micros(4)); }
  void set(const std::string& path, Bytes data) {
    replica.apply(state::SetDataRequest{.path = path, .data = std::move(data)});
  }
  static std::string path_of(int number) { return "/n" + std::to_string(1000 + number); }
};

TEST_F(LongAnswersTest, ALongMultiIsDecodedAndAnsweredInSlicesAndKeepsItsPlace) {
  start({.limits = {.unsent_bytes_pause = 10'000}});
  TestClient client = connected();
  wire::MultiRequest multi;
  for (int i = 0; i < 1000; ++i) {
    multi.ops.push_back(
        {OpCode::create, wire::CreateRequest{"/a", "", kOpen,
                                             i % 2 == 0 ? wire::CreateMode::container : wire::CreateMode::persistent}});
    multi.ops.push_back({OpCode::set_data, wire::SetDataRequest{"/a", "x"}});
    multi.ops.push_back({OpCode::delete_node, wire::DeleteRequest{"/a"}});
  }
  multi.ops.pop_back();
  for (const OpCode last_result : {OpCode::set_data, OpCode::error}) {
    client.pipe().stuck = true;
    client.send_raw(TestClient::multi(1, multi) + TestClient::request(2, OpCode::exists, PathWatchRequest{"/a"}),
                    false);
    EXPECT_EQ(server->figures().requests, 0U) << "it is not decoded yet";
    EXPECT_LT(read_slowly(client), 11'000U);
    const Frame frame = client.next();
    wire::Reader in(frame.body);
    const wire::MultiResponse response = decode_multi_response(&in);
    EXPECT_TRUE(in.done());
    ASSERT_EQ(response.results.size(), multi.ops.size());
    EXPECT_EQ(response.results.back().op, last_result);
    EXPECT_EQ(body_of<wire::StatResponse>(client.next()).stat.version, 1);
  }
  multi.ops.push_back({OpCode::get_data, PathWatchRequest{"/a"}});
  client.send_raw(TestClient::multi(3, multi));
  EXPECT_EQ(client.next().header.error, ErrorCode::marshalling_error);
}

// A client whose own limit is high enough lists, and so cleans up, whatever there is.
TEST_F(LongAnswersTest, AreSentWholeToWhoReadsThemSlowly) {
  start({.limits = {.unsent_bytes_pause = 10'000, .unsent_bytes_max = 20'000}});
  TestClient client = connected();
  TestClient other = connected();
  make_crowd(other, "/a");
  client.call(OpCode::add_watch, wire::AddWatchRequest{"/a", wire::AddWatchMode::persistent});
  ask(client, "/a");
  replica.touched.clear();
  other.set("/a", "x");
  other.create("/a/new");
  EXPECT_TRUE(client.pipe().paused);
  EXPECT_LT(response_bytes(), 25'000u) << "the rest is not made yet";
  EXPECT_LE(read_slowly(client), 20'000u + 50);
  EXPECT_GT(std::ranges::count(replica.touched, client.session), 20) << "reading counts as a heartbeat";
  EXPECT_FALSE(client.pipe().paused);
  EXPECT_EQ(names(client), 300u);
  EXPECT_EQ(client.event(), "NodeDataChanged /a");
  EXPECT_EQ(client.event(), "NodeChildrenChanged /a");
  client.pipe().stuck = false;
  EXPECT_EQ(client.remove("/a"), ErrorCode::not_empty);
  EXPECT_EQ(response_bytes(), 0u);
}

TEST_F(LongAnswersTest, ManyReadersShareTheLimitAndNoneIsDropped) {
  start({.limits = {.unsent_bytes_max = 1'000'000, .long_answers_bytes_max = 4'000'000}});
  TestClient other = connected();
  make_crowd(other, "/a");
  std::vector<TestClient> clients;
  for (int i = 0; i < 12; ++i) ask(clients.emplace_back(connected()), "/a");
  for (int round = 0; round < 2000; ++round, executor.advance(Duration::millis(5))) {
    ASSERT_LT(response_bytes(), 4'000'000u);
    for (TestClient& client : clients) client.pipe().unsent -= std::min<size_t>(client.pipe().unsent, 20'000);
  }
  for (TestClient& client : clients) EXPECT_EQ(names(client), 300u);
}

// Each reader keeps another version of the data alive.
TEST_F(LongAnswersTest, ReadersOfANodeThatChangesWaitAndNoneIsDropped) {
  start({.limits = {.unsent_bytes_pause = 10'000, .unsent_bytes_max = 1'000'000, .long_answers_bytes_max = 4'000'000}});
  TestClient other = connected();
  other.create("/a");
  std::vector<TestClient> clients;
  for (int round = 0; round < 2000; ++round, executor.advance(Duration::millis(10))) {
    if (round % 5 == 0) set("/a", Bytes(400'000, static_cast<char>(round)));
    if (round % 5 == 0 && clients.size() < 30) {
      clients.emplace_back(connected()).pipe().stuck = true;
      clients.back().send_raw(TestClient::request(1, OpCode::get_data, PathWatchRequest{"/a"}));
    }
    for (TestClient& client : clients) client.pipe().unsent -= std::min<size_t>(client.pipe().unsent, 2000);
  }
  for (TestClient& client : clients) {
    ASSERT_FALSE(client.closed());
    EXPECT_EQ(body_of<wire::GetDataResponse>(client.next()).stat.data_length, 400'000);
  }
}

TEST_F(LongAnswersTest, AreNotForWhoMayNotReadTheNode) {
  TestClient owner = connected(), stranger = connected();
  owner.authenticate("digest", "u:p");
  make_crowd(owner, "/a");
  ASSERT_EQ(owner.call(OpCode::set_acl, wire::SetAclRequest{"/a", {{31, {"auth", ""}}}, -1}).header.error,
            ErrorCode::ok);
  ask(owner, "/a");
  EXPECT_EQ(stranger.call(OpCode::get_children, PathWatchRequest{"/a"}).header.error, ErrorCode::no_auth);
  read_slowly(owner);
  EXPECT_EQ(names(owner), 300u);
}

TEST_F(LongAnswersTest, WhenTheyPileUpWhoHasNotReadForLongestIsClosed) {
  start({.limits = {.frame_bytes_max = 20'000, .unsent_bytes_max = 1'000'000, .long_answers_bytes_max = 2'600'000}});
  TestClient other = connected();
  make_crowd(other, "/a");
  TestClient a = connected(), b = connected(), c = connected();
  for (TestClient* client : {&a, &b, &c}) {
    ask(*client, "/a");
    executor.advance(Duration::millis(200));
  }
  for (int second = 0; second < 3; ++second, executor.advance(Duration::seconds(1))) {
    for (TestClient* reader : {&a, &c}) reader->pipe().unsent -= 1000;
  }
  EXPECT_FALSE(a.closed());
  EXPECT_TRUE(b.closed());
  EXPECT_FALSE(c.closed());
  read_slowly(a);
  EXPECT_EQ(names(a), 300u);
}

TEST_F(LongAnswersTest, ReadsBetweenTwoWritesKeepTheirMomentWithoutBeingCopied) {
  TestClient client = connected();
  const Bytes data(500'000, 'x');
  client.create("/a", data);
  client.pipe().stuck = true;
  Bytes requests = TestClient::request(1, OpCode::delete_node, wire::DeleteRequest{"/none"});
  for (int32_t xid = 2; xid < 42; ++xid) requests += TestClient::request(xid, OpCode::get_data, PathWatchRequest{"/a"});
  requests += TestClient::request(42, OpCode::set_data, wire::SetDataRequest{"/a", "new"});
  client.send_raw(requests + TestClient::request(43, OpCode::close_session));
  executor.advance(Duration::millis(500));
  EXPECT_GT(response_bytes(), 1'500'000u) << "the old data counts";
  EXPECT_LT(response_bytes(), 1'700'000u);
  EXPECT_FALSE(client.closed());
  read_slowly(client);
  EXPECT_EQ(client.next().header.xid, 1);
  for (int32_t xid = 2; xid < 42; ++xid) ASSERT_TRUE(body_of<wire::GetDataResponse>(client.next()).data == data);
  EXPECT_EQ(client.next().header.xid, 42);
  EXPECT_EQ(client.next().header.xid, 43);
  EXPECT_TRUE(client.closed());
}

TEST_F(LongAnswersTest, AMultiReadShowsOneMomentWhileTheNodesChange) {
  TestClient client = connected();
  std::vector<wire::MultiOp> ops = {{OpCode::get_children, PathWatchRequest{"/"}}};
  std::vector<std::string> paths;
  for (int i = 0; i < 200; ++i) client.create(paths.emplace_back(path_of(i)), "0");
  for (const std::string& path : paths) ops.push_back({OpCode::get_data, PathWatchRequest{path}});
  ops.push_back({OpCode::get_children, PathWatchRequest{""}});
  shorten_slices();
  const Zxid before = replica.state().last_zxid();
  client.send_raw(TestClient::multi(1, {ops}, OpCode::multi_read) +
                      TestClient::request(2, OpCode::delete_node, wire::DeleteRequest{paths.back()}),
                  /*run=*/false);
  for (size_t turn = 1; executor.run_turn() && turn < 1000; ++turn) {
    set(paths.front(), Bytes(turn, 'x'));
    set(paths.back(), Bytes(turn, 'x'));
    replica.apply(state::CreateRequest{.path = "/z" + std::to_string(turn), .acl = {{31, "world", "anyone"}}});
  }
  const Frame frame = client.next();
  const size_t turns = (frame.header.zxid.value - before.value) / 3;
  EXPECT_GT(turns, 10u);
  wire::Reader in(frame.body);
  const auto results = decode_multi_response(&in).results;
  ASSERT_TRUE(in.done());
  ASSERT_EQ(results.size(), 202u);
  for (const size_t i : {1u, 200u}) EXPECT_EQ(std::get<wire::GetDataResponse>(results[i].body).data, Bytes(turns, 'x'));
  EXPECT_EQ(std::get<wire::GetChildrenResponse>(results[0].body).children.size(), 201 + turns);
  EXPECT_EQ(results[0], results[201]);
  EXPECT_EQ(client.next().header.xid, 2);
  EXPECT_EQ(response_bytes(), 0u);
}

TEST_F(LongAnswersTest, ALargeMultiReadWaitsUntilAStalledOneIsClosed) {
  start({.limits = {.unsent_bytes_pause = 10'000, .long_answers_bytes_max = 1}});
  TestClient stalled = connected(), healthy = connected();
  std::vector<std::string> paths(10'000);
  std::vector<wire::MultiOp> ops;
  for (std::string& path : paths) {
    path = path_of(static_cast<int>(ops.size()));
    ops.push_back({OpCode::get_data, PathWatchRequest{path}});
  }
  stalled.pipe().stuck = true;
  for (TestClient* client : {&stalled, &healthy}) client->send_raw(TestClient::multi(1, {ops}, OpCode::multi_read));
  executor.advance(Duration::seconds(2));
  EXPECT_TRUE(healthy.quiet());
  executor.advance(Duration::seconds(2));
  EXPECT_TRUE(stalled.closed());
  EXPECT_EQ(healthy.next().header.error, ErrorCode::ok);
  EXPECT_EQ(response_bytes(), 0u);
}

TEST_F(LongAnswersTest, GetEphemeralsShowsOneMomentWhileOthersDeleteThem) {
  TestClient client = connected();
  for (int i = 0; i < 400; ++i) client.create(path_of(i), "", wire::CreateMode::ephemeral);
  client.create("/other", "", wire::CreateMode::ephemeral);
  shorten_slices();
  std::map<Zxid, std::vector<std::string>> moments;
  client.send_raw(TestClient::request(1, OpCode::get_ephemerals, wire::PathRequest{"/n"}), /*run=*/false);
  for (int turn = 0; executor.run_turn(); ++turn) {
    replica.apply(state::DeleteRequest{.path = path_of(turn * 37 % 400)});
    (moments[replica.state().last_zxid()] = replica.state().ephemerals(client.session)).pop_back();
  }
  const Frame frame = client.next();
  EXPECT_LT(frame.header.zxid, replica.state().last_zxid());
  EXPECT_THAT(body_of<wire::GetChildrenResponse>(frame).children,
              testing::ElementsAreArray(moments.at(frame.header.zxid)));
}

TEST_F(LongAnswersTest, SetWatchesTakesSeveralTurnsAndMissesNoChange) {
  TestClient client = connected();
  std::vector<std::string> paths;
  for (int i = 0; i < 100; ++i) client.create(paths.emplace_back(path_of(i)));
  shorten_slices();
  const wire::SetWatchesRequest request{.relative_zxid = replica.state().last_zxid(),
                                        .data = {paths.begin(), paths.end()}};
  client.send_raw(TestClient::request(1, OpCode::set_watches, request), /*run=*/false);
  executor.run_turn();
  EXPECT_LT(server->watch_count(), 50u);
  for (const std::string& path : {paths.front(), paths.back()}) set(path, "x");
  executor.run();
  for (const std::string& path : {paths.front(), paths.back()}) EXPECT_EQ(client.event(), "NodeDataChanged " + path);
  EXPECT_EQ(client.next().header.xid, 1);
  EXPECT_EQ(server->watch_count(), 98u);
}

TEST_F(LongAnswersTest, AListingIsMadeWhileItIsRead) {
  start({.limits = {.unsent_bytes_pause = 1000}, .four_letter_words = {"*"}});
  TestClient client = connected(), asker = open();
  for (int i = 0; i < 1000; ++i) client.call(OpCode::exists, PathWatchRequest{path_of(i), true});
  asker.pipe().stuck = true;
  asker.send_raw("wchp");
  EXPECT_LT(asker.pipe().received.size(), 1100u);
  EXPECT_TRUE(asker.pipe().handler->on_data_end()) << "nc closes its side after the word";
  read_slowly(asker);
  EXPECT_EQ(std::ranges::count(asker.pipe().received, '/'), 1000);
  EXPECT_TRUE(asker.closed());
  TestClient stalled = open();
  stalled.pipe().stuck = true;
  stalled.send_raw("wchc");
  executor.advance(Duration::seconds(11));
  EXPECT_TRUE(stalled.closed());
}

}  // namespace conclave::frontend::zookeeper::long_answers_test
