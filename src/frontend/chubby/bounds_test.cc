// What a client can make the master hold, and what it can send (CH-97): the offender is cut off, nobody else notices.
#include <algorithm>
#include <numeric>

#include "base/log.h"
#include "frontend/chubby/testing/world.h"

namespace conclave::frontend::chubby {
namespace {

using testing::ElementsAre;

class BoundsTest : public ChubbyTest {
 protected:
  static Bytes frame(BytesView message) {
    Bytes out;
    FrameWriter writer(&out);
    out.append(message);
    writer.finish();
    return out;
  }
};

TEST_F(BoundsTest, CH_97_AFrameThatIsTooLargeClosesTheConnection) {
  lead();
  TestClient one = client();
  one.send_raw(Bytes("\x00\x10\x00\x01", 4));  // 1 MiB and one byte, of which nothing has come yet
  EXPECT_TRUE(one.closed());
  TestClient two = client();
  two.send_raw(Bytes("\xff\xff\xff\xff", 4));
  EXPECT_TRUE(two.closed());
}

TEST_F(BoundsTest, MalformedBytesCloseTheConnectionAndNotTheSession) {
  lead();
  TestClient one = client();
  one.make(1, "/f");
  for (const Bytes& bytes : {frame(""), frame("\xff\xff\xff"), frame("nonsense"), frame(Bytes("\x1a\x7f", 2))}) {
    one.send_raw(bytes);
    EXPECT_TRUE(one.closed());
    one = come_back(one);
  }
  EXPECT_EQ(one.get(1).code(), wire::OK);
}

TEST_F(BoundsTest, AMessageInPiecesIsOneMessage) {
  lead();
  TestClient one = client();
  wire::ClientMessage message;
  wire::Call call = TestClient::open_call(1, "/");
  call.set_number(1);
  call.set_epoch(2);
  *message.mutable_call() = call;
  Bytes bytes;
  wire::put_frame(message, &bytes);
  for (const char byte : bytes) one.send_raw(BytesView(&byte, 1));
  EXPECT_EQ(one.code(1), wire::OK);
}

TEST_F(BoundsTest, TheFirstMessageIsHelloAndTheNextWaits) {
  lead();
  TestClient impatient = connect();
  impatient.ask(TestClient::open_call(1, "/"));
  EXPECT_TRUE(impatient.closed());
  TestClient twice = client();
  twice.hello();
  EXPECT_TRUE(twice.closed());
  replica.hold = true;
  TestClient early = connect();
  early.hello();
  early.keep_alive();
  EXPECT_TRUE(early.closed());
}

TEST_F(BoundsTest, ASilentConnectionIsClosed) {
  lead();
  TestClient silent = connect();
  TestClient half = connect();
  half.send_raw(Bytes("\x00\x00", 2));
  TestClient one = client();
  advance(Duration::millis(4'900));
  EXPECT_FALSE(silent.closed());
  advance(Duration::millis(200));
  EXPECT_TRUE(silent.closed());
  EXPECT_TRUE(half.closed());
  EXPECT_FALSE(one.closed());
  EXPECT_EQ(server->figures().connections, 1u);
}

TEST_F(BoundsTest, CH_97_TooManyCallsAtOnceAreBusy) {
  Settings settings;
  settings.limits.calls_max = 3;
  lead(2, settings);
  TestClient one = client();
  replica.hold = true;
  std::vector<uint64_t> calls;
  for (int i = 0; i < 4; ++i) calls.push_back(one.ask(TestClient::open_call(1, "/")));
  EXPECT_EQ(one.code(calls.back()), wire::BUSY);
  replica.hold = false;
  replica.let_go();
  executor.run();
  for (int i = 0; i < 3; ++i) EXPECT_EQ(one.code(calls[static_cast<size_t>(i)]), wire::OK);
  EXPECT_EQ(one.open(1, "/").code(), wire::OK);
  EXPECT_EQ(server->figures().master.calls, 0u);
}

TEST_F(BoundsTest, CH_97_TooManyHandlesAreBusy) {
  Settings settings;
  settings.limits.handles_max = 2;
  lead(2, settings);
  TestClient one = client();
  const wire::Handle first = one.open(1, "/").opened().handle();
  const wire::Handle second = one.open(2, "/").opened().handle();
  EXPECT_EQ(one.open(3, "/").code(), wire::BAD_ARGUMENT);
  EXPECT_EQ(one.open(2, "/").code(), wire::OK) << "which it has";
  one.close(1);
  const wire::Handle third = one.open(3, "/").opened().handle();
  EXPECT_EQ(third.number(), 3u);
  fail_over();
  TestClient again = come_back(one);
  EXPECT_THAT(again.reopen({first, second, third}), ElementsAre(wire::OK, wire::OK, wire::BUSY));
}

// What was closed and never open must be remembered (CH-77, step 8), but not without end.
TEST_F(BoundsTest, WhoClosesWhatItNeverOpenedIsCutOffInTheEnd) {
  Settings settings;
  settings.limits.handles_max = 5;
  lead(2, settings);
  TestClient one = client();
  for (uint64_t handle = 1; handle <= 5; ++handle) EXPECT_EQ(one.close(handle), wire::OK);
  EXPECT_EQ(one.close(5), wire::OK);
  one.ask(TestClient::close_call(6));
  EXPECT_TRUE(one.closed());
  for (uint64_t handle = 7; handle < 20; ++handle) {
    TestClient two = client();
    two.open(1, "/");
    EXPECT_EQ(two.close(1), wire::OK);
  }
}

TEST_F(BoundsTest, ASlowReaderIsCutOff) {
  Settings settings;
  settings.limits.unsent_bytes_max = 10'000;
  lead(2, settings);
  TestClient one = client();
  one.make(1, "/f", std::string(4'000, 'x'));
  one.pipe().stuck = true;
  for (int i = 0; i < 3; ++i) one.ask(TestClient::get_call(1));
  EXPECT_FALSE(one.closed());
  one.ask(TestClient::get_call(1));
  EXPECT_TRUE(one.closed());
  EXPECT_EQ(server->figures().master.connected, 0u);
  EXPECT_EQ(server->figures().master.sessions, 1u) << "it may come back";
}

TEST_F(BoundsTest, TheUnreadAnswersOfAllClientsHaveOneLimit) {
  Settings settings;
  settings.limits.buffers.unsent_bytes_max = 1'000'000;
  lead(2, settings);
  TestClient healthy = client(), stalled = client();
  healthy.make(1, "/f", std::string(100'000, 'x'));
  stalled.open(1, "/f");
  stalled.pipe().stuck = true;
  for (int i = 0; i < 30; ++i) stalled.ask(TestClient::get_call(1));
  EXPECT_LT(stalled.pipe().unsent, 1'000'000u);
  EXPECT_EQ(healthy.get(1).code(), wire::BUSY);
  advance(Duration::seconds(4));
  EXPECT_TRUE(stalled.closed());
  EXPECT_EQ(healthy.get(1).code(), wire::OK);
}

TEST_F(BoundsTest, CallsAreInTheMemoryAccountUntilTheyAreAnswered) {
  lead();
  TestClient one = client();
  one.make(1, "/f");
  one.set(1, "drops the cache");
  replica.hold = true;
  one.ask(TestClient::set_call(1, std::string(100'000, 'x')));
  EXPECT_GT(executor.memory().used(env::Use::requests), 100'000u);
  replica.let_go();
  executor.run();
  EXPECT_EQ(executor.memory().used(env::Use::requests), 0u);
}

TEST_F(BoundsTest, OneAnswerMayBeLongerThanWhatMayBeLeftUnread) {
  Settings settings;
  settings.limits.unsent_bytes_max = 3'000;
  lead(2, settings);
  TestClient one = client();
  one.make(1, "/f", std::string(9'000, 'x'));
  EXPECT_EQ(one.get(1).contents().contents().size(), 9'000u);
  one.pipe().stuck = true;
  one.ask(TestClient::get_call(1));
  EXPECT_FALSE(one.closed()) << "nothing was unread before it";
}

// Else a program that waits for many locks could not even release one.
TEST_F(BoundsTest, CH_98_WaitingForLocksLeavesRoomForOtherCalls) {
  Settings settings;
  settings.limits.calls_max = 2;
  settings.limits.handles_max = 9;
  lead(2, settings);
  TestClient holder = client(), one = client();
  for (uint64_t lock = 1; lock <= 8; ++lock) {
    holder.make(lock, "/l" + std::to_string(lock));
    holder.acquire(lock);
    one.open(lock, "/l" + std::to_string(lock));
  }
  std::vector<uint64_t> turns;
  for (uint64_t lock = 1; lock <= 8; ++lock) turns.push_back(one.await(lock));
  one.make(9, "/own");
  EXPECT_EQ(one.acquire(9).code(), wire::OK);
  EXPECT_EQ(one.release(9), wire::OK);
  for (uint64_t lock = 1; lock <= 8; ++lock) EXPECT_EQ(holder.release(lock), wire::OK);
  for (const uint64_t turn : turns) EXPECT_EQ(one.code(turn), wire::OK);
  EXPECT_EQ(server->figures().master.calls, 0u);
}

// More than a client takes at once, and more than the loop should do in one turn.
TEST_F(BoundsTest, NoticesThatAreManyAreToldInParts) {
  lead();
  TestClient one = client(), two = client();
  wire::Call open = TestClient::open_call(1, "/d", kRead, wire::Open::IF_MISSING);
  open.mutable_open()->set_directory(true);
  open.mutable_open()->set_events(wire::EVENT_CHILD_CHANGED);
  one.call(open);
  const std::string name(3'500, 'n');
  for (uint64_t file = 1; file <= 700; ++file) two.make(file, "/d/" + name + std::to_string(file));
  std::vector<size_t> parts;
  for (auto told = one.told(); told.front() != "-"; told = one.told()) {  // without a gap: lease() looks
    parts.push_back(told.size());
    one.keep_alive();
  }
  EXPECT_GE(parts.size(), 4u);
  EXPECT_EQ(std::accumulate(parts.begin(), parts.end(), size_t{0}), 700u);
  EXPECT_LT(*std::ranges::max_element(parts), 310u) << "1 MiB";
  EXPECT_EQ(server->figures().master.notices, 0u);
}

TEST_F(BoundsTest, CH_47_ALongListingIsOneAnswerOfManyTurns) {
  lead();
  TestClient one = client();
  one.make_directory(1, "/d");
  std::vector<std::string> names;
  for (int file = 10'000; file < 13'210; ++file) {
    names.push_back(std::to_string(file));
    write(state::CreateRequest{.path = "/d/" + names.back(), .data = "x", .acl = {{31, "world", "anyone"}}});
  }
  const wire::Reply answer = one.call(TestClient::list_call(1));
  std::vector<std::string> listed;
  for (const auto& entry : answer.directory().entries()) {
    listed.push_back(entry.name());
    EXPECT_EQ(entry.stat().length(), 1u);
  }
  EXPECT_EQ(listed, names);
}

TEST_F(BoundsTest, AnAnswerThatTheClientDoesNotTakeIsRefusedWithAReason) {
  lead();
  TestClient one = connect();
  wire::Hello hello;
  hello.set_frame_bytes_max(1'000);
  one.hello(std::move(hello));
  ASSERT_TRUE(one.welcomed());
  one.make(1, "/short", std::string(800, 'x'));
  one.make(2, "/long", std::string(1'000, 'x'));
  EXPECT_EQ(one.get(1).code(), wire::OK);
  const wire::Reply refusal = one.get(2);
  EXPECT_EQ(refusal.code(), wire::TOO_LARGE);
  EXPECT_THAT(refusal.message(), testing::HasSubstr("1000"));
}

TEST_F(BoundsTest, TooManyConnectionsAreTurnedAway) {
  Settings settings;
  settings.limits.connections_max = 2;
  lead(2, settings);
  TestClient one = client(), two = client();
  TestClient third = connect();
  EXPECT_TRUE(third.closed());
  const auto told = third.elsewhere();
  ASSERT_TRUE(told);
  EXPECT_THAT(told->reason(), testing::HasSubstr("2 connections")) << "so that the client can say why";
  hang_up(one);
  TestClient fourth = connect();
  EXPECT_FALSE(fourth.closed());
}

TEST_F(BoundsTest, ClientsCannotFloodTheLog) {
  Settings settings;
  settings.limits.connections_max = 2;
  lead(2, settings);
  std::map<std::string, std::vector<std::string>> left_out;  // by message
  log::set_sink([&](log::Level, std::string_view, std::string_view message, log::Fields fields) {
    const auto* const field = std::ranges::find(fields, "left_out", &log::Field::key);
    left_out[std::string(message)].push_back(field == fields.end() ? "" : field->value);
  });
  for (int second = 0; second < 2; ++second) {
    for (int i = 0; i < 5; ++i) {
      TestClient garbled = connect(), refused = connect();
      EXPECT_TRUE(connect().closed());
      garbled.send_raw(Bytes(8, '\xFF'));
      wire::Hello hello;
      hello.set_cell("another");
      refused.hello(std::move(hello));
      hang_up(refused);
    }
    executor.advance(Duration::seconds(1));
  }
  log::set_sink({});
  EXPECT_EQ(left_out.size(), 3u);
  for (const auto& [message, counts] : left_out) EXPECT_THAT(counts, testing::ElementsAre("0", "4")) << message;
}

TEST_F(BoundsTest, ADestroyedServerLeavesNobodyBehind) {
  lead();
  TestClient one = client();
  one.make(1, "/f");
  replica.hold = true;
  one.ask(TestClient::get_call(1));
  one.ask(TestClient::set_call(1, "x"));
  one.ask(TestClient::close_call(1));
  server.reset();
  EXPECT_TRUE(one.closed());
  replica.hold = false;
  replica.let_go();
  executor.run();
  advance(Duration::seconds(100));
}

}  // namespace
}  // namespace conclave::frontend::chubby
