// Limits, deadlines and hostile bytes: the offender gets an error or a closed connection, nobody else notices.
#include "base/log.h"
#include "base/random.h"
#include "frontend/zookeeper/testing/world.h"

namespace conclave::frontend::zookeeper {
namespace {

using wire::ErrorCode;
using wire::OpCode;
using wire::PathWatchRequest;

TEST_F(FrontEndTest, ConnectionsPerAddressAndInTotal) {
  start({.limits = {.connections_per_address_max = 2, .connections_max = 3}});
  TestClient a = connected("10.0.0.1");
  TestClient b = connected("10.0.0.1");
  EXPECT_TRUE(open("10.0.0.1").closed());
  TestClient c = connected("10.0.0.2");
  EXPECT_FALSE(c.closed());
  EXPECT_FALSE(open("10.0.0.3").connect());
  hang_up(a);
  EXPECT_FALSE(open("10.0.0.1").closed());
  EXPECT_EQ(server->statistics().connections_rejected, 2u);
}

TEST_F(FrontEndTest, FourLetterWordsAreAnsweredAtTheConnectionLimit) {
  start({.limits = {.connections_max = 1}});
  const TestClient application = connected();
  EXPECT_TRUE(word("srvr").contains("Mode: "));
  EXPECT_FALSE(application.closed());
}

TEST_F(FrontEndTest, OperatorsHaveABoundedReserveOfConnections) {
  start({.limits = {.connections_max = 1}});
  const TestClient application = connected();
  for (int i = 0; i < 32; ++i) EXPECT_TRUE(open().connect({.timeout_ms = 10'000, .password = wire::kOperatorPassword}));
  EXPECT_TRUE(open().closed());
  EXPECT_FALSE(application.closed());
}

TEST_F(FrontEndTest, AnOperatorDoesNotDisplaceAClientThatHasJustConnected) {
  start({.limits = {.connections_max = 1}});
  TestClient application = open();
  EXPECT_TRUE(open().connect({.timeout_ms = 10'000, .password = wire::kOperatorPassword}));
  EXPECT_TRUE(application.connect());
}

TEST_F(FrontEndTest, WhoAsksForNothingMakesRoomForOthers) {
  start({.limits = {.connections_per_address_max = 3, .connections_max = 4}});
  TestClient client = connected("10.0.0.1");
  TestClient first = open("10.0.0.1"), second = open("10.0.0.1");
  TestClient next = connected("10.0.0.1");
  EXPECT_TRUE(first.closed());
  EXPECT_FALSE(second.closed());
  TestClient elsewhere = connected("10.0.0.2");
  TestClient last = connected("10.0.0.3");
  EXPECT_TRUE(second.closed());
  EXPECT_FALSE(open("10.0.0.4").connect()) << "all have asked for something";
  for (const TestClient& one : {client, next, elsewhere, last}) EXPECT_FALSE(one.closed());
}

TEST_F(FrontEndTest, FramesAreSmallerBeforeTheSessionThanAfter) {
  start({.limits = {.frame_bytes_max = 1000, .first_frame_bytes_max = 100}});
  TestClient big_first = open();
  big_first.send_raw(Bytes("\0\0\0\145", 4));  // 101
  EXPECT_TRUE(big_first.closed());
  TestClient client = connected();
  EXPECT_EQ(client.create("/a", Bytes(500, 'x')), ErrorCode::ok);
  client.send_raw(Bytes("\0\0\3\351", 4));  // 1001
  EXPECT_TRUE(client.closed());
  TestClient negative = connected();
  negative.send_raw(Bytes("\377\377\377\377", 4));
  EXPECT_TRUE(negative.closed());
}

TEST_F(FrontEndTest, AConnectRequestMustBeCompleteInTime) {
  TestClient silent = open();
  TestClient slow = open();
  TestClient fine = connected();
  for (int second = 0; second < 4; ++second) {
    executor.advance(Duration::seconds(1));
    slow.send_raw(Bytes("\0", 1));
  }
  EXPECT_FALSE(silent.closed());
  executor.advance(Duration::seconds(2));
  EXPECT_TRUE(silent.closed());
  EXPECT_TRUE(slow.closed());
  EXPECT_FALSE(fine.closed());
}

TEST_F(FrontEndTest, AFrameThatHasBegunMustBeCompletedInTime) {
  TestClient client = connected();
  TestClient idle = connected();
  const Bytes frame = TestClient::request(1, OpCode::exists, PathWatchRequest{"/"});
  client.send_raw(BytesView(frame).substr(0, 5));
  executor.advance(Duration::seconds(9));
  EXPECT_FALSE(client.closed());
  client.send_raw(BytesView(frame).substr(5));
  EXPECT_EQ(client.next().header.xid, 1);
  executor.advance(Duration::seconds(30));
  EXPECT_FALSE(client.closed());
  client.send_raw(BytesView(frame).substr(0, 5));
  executor.advance(Duration::seconds(5));
  client.send_raw(BytesView(frame).substr(5, 1));  // a byte now and then does not help
  executor.advance(Duration::seconds(6));
  EXPECT_TRUE(client.closed());
  EXPECT_FALSE(idle.closed());
}

TEST_F(FrontEndTest, EachFrameHasADeadlineOfItsOwn) {
  TestClient client = connected();
  const Bytes frame = TestClient::request(1, OpCode::exists, PathWatchRequest{"/"});
  client.send_raw(BytesView(frame).substr(0, 5));
  for (int round = 0; round < 5; ++round) {  // always in the middle of one, never long
    executor.advance(Duration::seconds(6));
    client.send_raw(Bytes(frame.substr(5)) + frame.substr(0, 5));
    EXPECT_FALSE(client.closed());
  }
}

TEST_F(FrontEndTest, ALongFrameMayComeOverASlowLine) {
  TestClient client = connected();
  const Bytes frame = TestClient::request(1, OpCode::create, wire::CreateRequest{"/a", Bytes(900'000, 'x'), kOpen});
  for (size_t sent = 0; sent < frame.size(); sent += 15'000) {  // a minute
    client.send_raw(BytesView(frame).substr(sent, 15'000));
    executor.advance(Duration::seconds(1));
    ASSERT_FALSE(client.closed()) << sent;
  }
  EXPECT_EQ(client.next().header.error, ErrorCode::ok);
}

TEST_F(FrontEndTest, TooManyOutstandingRequestsPauseReading) {
  start({.limits = {.outstanding_requests_max = 3}});
  TestClient client = connected();
  replica.hold = true;
  replica.requests.clear();
  Bytes many;
  for (int32_t i = 1; i <= 5; ++i)
    many += TestClient::request(i, OpCode::set_data, wire::SetDataRequest{"/zookeeper", ""});
  client.send_raw(many);
  EXPECT_TRUE(client.pipe().paused);
  EXPECT_EQ(replica.requests.size(), 3u);
  replica.let_go(1);
  executor.run();
  EXPECT_EQ(replica.requests.size(), 4u);
  EXPECT_TRUE(client.pipe().paused);
  replica.let_go();
  replica.let_go();
  executor.run();
  EXPECT_FALSE(client.pipe().paused);
  for (int32_t i = 1; i <= 5; ++i) EXPECT_EQ(client.next().header.xid, i);
}

TEST_F(FrontEndTest, OutstandingBytesPauseReadingToo) {
  start({.limits = {.outstanding_bytes_max = 1000}});
  TestClient client = connected();
  replica.hold = true;
  client.send_raw(TestClient::request(1, OpCode::set_data, wire::SetDataRequest{"/zookeeper", Bytes(2000, 'x')}));
  EXPECT_TRUE(client.pipe().paused);
  replica.let_go();
  executor.run();
  EXPECT_FALSE(client.pipe().paused);
}

TEST_F(FrontEndTest, ASlowReaderIsPausedThenClosedWhenEventsPileUp) {
  start({.limits = {.unsent_bytes_pause = 1000, .unsent_bytes_max = 5000}});
  TestClient client = connected();
  TestClient other = connected();
  ASSERT_EQ(other.create("/a", Bytes(900, 'x')), ErrorCode::ok);
  client.call(OpCode::add_watch, wire::AddWatchRequest{"/a", wire::AddWatchMode::persistent});
  client.pipe().stuck = true;
  client.send_raw(TestClient::request(1, OpCode::get_data, PathWatchRequest{"/a"}) +
                  TestClient::request(2, OpCode::get_data, PathWatchRequest{"/a"}));
  EXPECT_TRUE(client.pipe().paused);
  client.pipe().unsent = 0;  // it reads again
  executor.advance(Duration::millis(20));
  EXPECT_FALSE(client.pipe().paused);

  constexpr size_t kEventBytes = 34;
  for (size_t i = 0; i < 5000 / kEventBytes; ++i) other.set("/a", "y");
  EXPECT_FALSE(client.closed());
  client.pipe().unsent = 0;  // it reads once more
  size_t events = 0;
  for (; events < 1000 && !client.closed(); ++events) other.set("/a", "y");
  EXPECT_GT(events * kEventBytes, 5000u);
  EXPECT_LT(events * kEventBytes, 6100u);
  EXPECT_FALSE(other.closed());
}

TEST_F(FrontEndTest, OutputLimitHoldsFramesBackWithinOneTurn) {
  start({.limits = {.unsent_bytes_pause = 1000}});
  TestClient client = connected();
  client.create("/a", Bytes(900, 'x'));
  Bytes many;
  for (int32_t i = 1; i <= 20; ++i) many += TestClient::request(i, OpCode::get_data, PathWatchRequest{"/a"});
  client.send_raw(many, /*run=*/false);
  EXPECT_LT(client.pipe().received.size(), 3000u);
  client.pipe().stuck = true;
  executor.run();
  EXPECT_LT(client.pipe().received.size(), 3000u);
  client.pipe().stuck = false;
  client.pipe().unsent = 0;
  executor.advance(Duration::seconds(1));
  for (int32_t i = 1; i <= 20; ++i) EXPECT_EQ(client.next().header.xid, i);
  EXPECT_FALSE(client.pipe().paused);
}

// No client expects an error for want of room: Curator's TreeCache would say that it has the whole tree.
TEST_F(FrontEndTest, AWatchWithoutRoomClosesTheConnectionAndTheLogSaysWhichLimit) {
  std::vector<std::string> reasons;
  log::set_sink([&](log::Level, std::string_view, std::string_view, log::Fields fields) {
    for (const log::Field& field : fields) {
      if (field.key == "reason") reasons.emplace_back(field.value);
    }
  });
  const auto closes = [&](const WatchLimits& limits, const Bytes& request, std::string_view setting) {
    server.reset();
    start({.limits = {.watches = limits}});
    TestClient client = connected();
    EXPECT_EQ(client.call(OpCode::exists, PathWatchRequest{"/a", true}).header.error, ErrorCode::no_node);
    EXPECT_EQ(client.call(OpCode::get_data, PathWatchRequest{"/"}).header.error, ErrorCode::ok);
    reasons.clear();
    client.send_raw(request);
    EXPECT_TRUE(client.closed());
    EXPECT_TRUE(client.quiet());
    ASSERT_EQ(reasons.size(), 1u);
    EXPECT_NE(reasons[0].find(setting), std::string::npos) << reasons[0];
  };
  const Bytes read = TestClient::request(9, OpCode::get_data, PathWatchRequest{"/", true});
  const Bytes add = TestClient::request(9, OpCode::add_watch, wire::AddWatchRequest{"/b"});
  const Bytes set = TestClient::request(9, OpCode::set_watches, wire::SetWatchesRequest{.exists = {"/x", "/y"}});
  for (const Bytes& request : {read, add, set}) {
    closes({.watches_per_watcher_max = 1}, request, "clients.watches_per_connection_max");
    closes({.bytes_max = 200}, request, "clients.watch_bytes_max");
  }
  log::set_sink({});
}

TEST_F(FrontEndTest, AMultiIsBoundedByItsBytes) {
  TestClient client = connected();
  std::vector<wire::MultiOp> ops(20'000, {OpCode::check, wire::CheckVersionRequest{"/"}});
  client.send_raw(TestClient::multi(1, {ops}));
  EXPECT_EQ(client.next().header.error, ErrorCode::ok);
  ops.assign(20'000, {OpCode::get_data, PathWatchRequest{"/"}});
  const Bytes reads = TestClient::multi(2, {ops}, OpCode::multi_read);
  client.send_raw(reads);
  EXPECT_EQ(client.next().header.error, ErrorCode::ok);
  server.reset();
  start({.limits = {.answer_bytes_max = 1'000'000}});  // of the protocol: 2 GiB
  TestClient other = connected();
  other.send_raw(reads);
  EXPECT_EQ(other.next().header.error, ErrorCode::marshalling_error);
  other.create("/a", Bytes(1'000'000, 'x'));
  EXPECT_EQ(other.call(OpCode::get_data, PathWatchRequest{"/a"}).header.error, ErrorCode::marshalling_error);
}

TEST_F(FrontEndTest, IdentitiesAreBounded) {
  start({.limits = {.identities_max = 2}});
  TestClient client = connected();
  EXPECT_EQ(client.authenticate("digest", "a:a"), ErrorCode::ok);
  EXPECT_EQ(client.authenticate("digest", "b:b"), ErrorCode::auth_failed);
}

TEST_F(FrontEndTest, TheBytesOfIdentitiesAreBounded) {
  TestClient client = connected();
  EXPECT_EQ(client.authenticate("digest", Bytes(600'000, 'a') + ":p"), ErrorCode::ok);
  EXPECT_EQ(client.authenticate("digest", Bytes(600'000, 'b') + ":p"), ErrorCode::auth_failed);
}

TEST_F(FrontEndTest, WatchesAndConnectionsStayWithinTheirShareOfMemory) {
  executor.memory().set_limits({.total = env::ClientBuffers::kConnectionBytes * 3 * 4});
  std::vector<TestClient> clients;
  clients.reserve(4);
  for (int i = 0; i < 4; ++i) clients.push_back(connected());
  EXPECT_FALSE(open().connect());
  const Bytes path = "/" + Bytes(20'000, 'a');
  clients[0].call(OpCode::exists, PathWatchRequest{path, true});
  EXPECT_GT(executor.memory().used(env::Use::watches), path.size());
  clients[0].send_raw(TestClient::request(9, OpCode::exists, PathWatchRequest{path + "b", true}));
  EXPECT_TRUE(clients[0].closed());
  EXPECT_EQ(executor.memory().used(env::Use::watches), 0u);
  EXPECT_FALSE(open().closed());
}

TEST_F(FrontEndTest, AClientThatWaitsForMemoryKeepsItsSessionAndItsConnection) {
  start({.limits = {.outstanding_bytes_in_all_max = 100'000}});
  TestClient first = connected(), second = connected();
  const Bytes data(200'000, 'x');
  replica.hold = true;
  first.send_raw(TestClient::request(1, OpCode::create, wire::CreateRequest{"/a", data, kOpen}));
  hang_up(first);  // the replica still holds its write
  const Bytes frame = TestClient::request(1, OpCode::create, wire::CreateRequest{"/b", data, kOpen});
  second.send_raw(BytesView(frame).substr(0, 4096));
  EXPECT_TRUE(second.pipe().paused);
  executor.advance(Duration::seconds(29));
  replica.touched.clear();
  executor.advance(Duration::seconds(1));
  EXPECT_GT(std::ranges::count(replica.touched, second.session), 0);
  replica.hold = false;
  replica.let_go();
  executor.advance(Duration::seconds(1));
  EXPECT_FALSE(second.pipe().paused);
  second.send_raw(BytesView(frame).substr(4096));
  EXPECT_EQ(second.next().header.error, ErrorCode::ok);
  EXPECT_EQ(executor.memory().used(env::Use::requests), 0u);
}

TEST_F(FrontEndTest, AllConnectionsFallSilentAtOnceAndAreClosedInSlices) {
  start({.limits = {.connections_per_address_max = 0}});
  std::vector<TestClient> clients;
  clients.reserve(500);
  for (int i = 0; i < 500; ++i) clients.push_back(connected());
  replica.set_serving(false);
  executor.run_turn();
  EXPECT_TRUE(clients.front().closed());
  EXPECT_FALSE(clients.back().closed());
  clients.back().send_raw(TestClient::request(1, OpCode::exists, PathWatchRequest{"/"}));
  EXPECT_TRUE(clients.back().quiet());
  EXPECT_EQ(server->connection_count(), 0u);
}

TEST_F(FrontEndTest, ARequestWithoutAWholeHeaderCloses) {
  TestClient client = connected();
  client.send_raw(Bytes("\0\0\0\4abcd", 8));
  EXPECT_TRUE(client.closed());
}

TEST_F(FrontEndTest, RandomBytesHurtNobodyElse) {  // promise 7
  Random random(21);
  TestClient witness = connected("10.9.9.9");
  for (int round = 0; round < 2000; ++round) {
    TestClient client = open();
    if (random.chance(3, 4)) client.connect();
    for (uint64_t frames = random.below(4); frames > 0; --frames) {
      Bytes noise(random.below(60), '\0');
      for (char& c : noise) c = static_cast<char>(random.chance(2, 3) ? random.below(24) : random.below(256));
      if (random.chance(3, 4)) {  // a whole frame with a plausible opcode
        Bytes framed;
        FrameWriter frame(&framed);
        wire::Writer writer(&framed);
        writer.put(static_cast<int32_t>(random.below(100)));
        writer.put(static_cast<int32_t>(random.chance(1, 4) ? 98 + random.below(12) : random.below(24)));
        framed += noise;
        frame.finish();
        client.send_raw(framed);
      } else {
        client.send_raw(noise);
      }
    }
    hang_up(client);
  }
  EXPECT_EQ(server->connection_count(), 1u);
  EXPECT_EQ(server->watch_count(), 0u);
  EXPECT_EQ(server->statistics().outstanding, 0u);
  EXPECT_EQ(witness.create("/alive"), ErrorCode::ok);
}

TEST_F(FrontEndTest, StoppingClosesEverything) {
  TestClient a = connected();
  TestClient b = open();
  server->stop();
  executor.run();
  EXPECT_TRUE(a.closed());
  EXPECT_TRUE(b.closed());
  server.reset();
  executor.advance(Duration::seconds(1));
}

// A client must not be able to fill the log.
TEST_F(FrontEndTest, OfEachKindOfRefusalOneLineASecondIsLogged) {
  std::vector<std::pair<std::string, std::string>> lines;  // message, left_out
  log::set_sink([&](log::Level, std::string_view, std::string_view message, log::Fields fields) {
    std::string left_out;
    for (const log::Field& field : fields) {
      if (field.key == "left_out") left_out = field.value;
    }
    lines.emplace_back(message, left_out);
  });
  for (int second = 0; second < 2; ++second) {
    for (int i = 0; i < 5; ++i) {
      connected().call(static_cast<OpCode>(77));
      connected().authenticate("nosuch", "x");
      open().send_raw(Bytes(4, '\xFF'));  // a frame of negative length
    }
    clock.time = clock.time + Duration{1'000'000};
  }
  log::set_sink({});
  const std::vector<std::pair<std::string, std::string>> expected = {
      {"refused an unsupported opcode", "0"}, {"refused a login", "0"}, {"closed a connection", "0"},
      {"refused an unsupported opcode", "4"}, {"refused a login", "4"}, {"closed a connection", "4"}};
  EXPECT_EQ(lines, expected);
}

}  // namespace
}  // namespace conclave::frontend::zookeeper
