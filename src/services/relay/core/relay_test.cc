#include "services/relay/core/relay.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <map>

#include "env/testing/fakes.h"
#include "wire/http2/grpc_client.h"

namespace conclave::relay {
namespace {

using namespace std::string_view_literals;
using http2::GrpcClient;
using testing::ElementsAre;
using testing::IsEmpty;
using Kind = api::RelayFrame::Kind;

constexpr std::string_view kPut = "/etcdserverpb.KV/Put";
constexpr std::string_view kWatch = "/etcdserverpb.Watch/Watch";
constexpr std::string_view kProxyLine = "PROXY TCP4 10.0.0.7 10.0.0.1 4000 2379\r\n";

// Connects to a pipe that the test holds, or fails to.
class ServerNetwork final : public env::Network {
 public:
  void connect(const env::Address& address, Duration, Connected done) override {
    if (is_down) return done(fail(ErrorKind::unavailable, "refused"));
    pipe = std::make_shared<env::Pipe>();
    done(std::make_unique<env::FakeStream>(pipe, address));
  }
  Result<std::unique_ptr<env::Listener>> listen(const env::Address&, Accept) override { return nullptr; }
  void resolve(const env::Address&, Duration, Resolved) override {}
  Result<std::unique_ptr<env::DatagramSocket>> open_datagrams(const env::Address&, Receive) override { return nullptr; }

  bool is_down = false;
  std::shared_ptr<env::Pipe> pipe;
};

class RelayTest : public testing::Test {
 protected:
  void start(int32_t window = 1 << 30) {
    relay_.emplace(clock_, executor_, server_, settings_);
    ASSERT_TRUE(relay_->listen(clients_));
    pipe_ = clients_.connect({"10.0.0.7", 4000});
    client_.emplace(window);
    client_->on_message = [this](int32_t id, BytesView message) { answers_[id].emplace_back(message); };
    client_->on_end = [this](int32_t id, const GrpcClient::Ending& ending) {
      endings_[id] =
          ending.code ? fmt::format("{} {}", *ending.code, ending.text) : fmt::format("reset {}", ending.reset_code);
    };
  }
  void start_grpc(int32_t window = 1 << 30) {
    start(window);
    exchange();
    const Bytes greeting = Bytes(kProxyLine) + "CVCALLS1";
    ASSERT_THAT(server_.pipe->received, testing::StartsWith(greeting));
    server_.pipe->received.erase(0, greeting.size());
    ASSERT_THAT(at_server(), ElementsAre("resume 0 parts", "begin 2"));
    server_ends(2, api::StatusCode::unimplemented);
  }

  // Until neither the client nor the relay has anything to say.
  void exchange() {
    for (bool moved = true; moved;) {
      const Bytes in = std::exchange(pipe_->received, {});
      ASSERT_TRUE(client_->feed(in));
      const Bytes out = client_->take();
      if (!out.empty() && pipe_->handler != nullptr) pipe_->handler->on_data(out);
      moved = !in.empty() || !out.empty();
    }
  }

  // The frames that the server has got since the last call.
  std::vector<std::string> at_server() {
    exchange();
    constexpr std::array kNames = {"", "begin", "message", "end", "cancel", "pause", "resume"};
    std::vector<std::string> frames;
    EXPECT_TRUE(
        FrameReader(api::frame_bytes_max({})).feed(std::exchange(server_.pipe->received, {}), [&](BytesView one) {
          const api::RelayFrame frame = api::read_frame(one).value();
          std::string text = fmt::format("{} {}", kNames.at(std::to_underlying(frame.kind)), frame.call);
          if (frame.kind == api::RelayFrame::Kind::cancel && frame.bytes.size() == 1) {
            frames.push_back(fmt::format("{} code {:d}", text, frame.bytes.front()));
            return true;
          }
          if (frame.bytes.size() > 100) text += fmt::format(" of {}", frame.bytes.size());
          if (!frame.bytes.empty() && frame.bytes.size() <= 100) text += fmt::format(" {}", frame.bytes);
          if (!frame.token.empty()) text += fmt::format(" as {}", frame.token);
          frames.push_back(frame.needs_leader ? text + " with leader" : text);
          return true;
        }));
    return frames;
  }

  void server_sends(const api::RelayFrame& frame) {
    Bytes bytes;
    write_frame(frame, &bytes);
    server_.pipe->handler->on_data(bytes);
    exchange();
  }
  void server_ends(uint64_t call, api::StatusCode code = api::StatusCode::ok, std::string_view text = {}) {
    server_sends({.kind = Kind::status, .call = call, .bytes = text, .code = code});
  }

  env::FakeClock clock_;
  env::FakeExecutor executor_{&clock_};
  env::FakeNetwork clients_;
  ServerNetwork server_;
  Settings settings_{.listen = {{"10.0.0.1", 2379}}, .server = {"127.0.0.1", 2378}, .limits = {}};
  std::optional<Relay> relay_;
  std::shared_ptr<env::Pipe> pipe_;
  std::optional<GrpcClient> client_;
  std::map<int32_t, std::vector<Bytes>> answers_;
  std::map<int32_t, std::string> endings_;
};

TEST_F(RelayTest, CallsGoToTheServerAndAnswersComeBackInAnyOrder) {
  start_grpc();
  client_->call(kPut, "a", {{"token", "t1"}, {"authorization", "other"}, {"hasleader", "true"}});
  EXPECT_THAT(at_server(), ElementsAre("begin 1 /etcdserverpb.KV/Put as t1 with leader", "message 1 a", "end 1"));
  client_->call(kPut, "", {{"authorization", "t2"}});
  EXPECT_THAT(at_server(), ElementsAre("begin 3 /etcdserverpb.KV/Put as t2", "message 3", "end 3"));
  server_ends(3, api::StatusCode::not_found, "100% gone\n");
  server_sends({.call = 1, .bytes = "done"});
  EXPECT_EQ(endings_.count(1), 0U);
  server_ends(1);
  EXPECT_THAT(answers_[1], ElementsAre("done"));
  EXPECT_EQ(endings_[1], "0 ");
  EXPECT_EQ(endings_[3], "5 100%25 gone%0A");
  EXPECT_THAT(at_server(), IsEmpty());
}

TEST_F(RelayTest, PartsBecomeOneMessageAndWaitForTheirReader) {
  settings_.limits.pause_bytes = 100'000;
  start_grpc(65'535);
  client_->call(kPut, "a");
  client_->call(kPut, "b");
  client_->unread = 3;
  at_server();
  server_sends({.kind = Kind::part, .call = 1, .bytes = "one ", .left = 7});
  server_sends({.kind = Kind::part, .call = 3, .bytes = Bytes(200'000, 'x'), .left = 1});
  server_sends({.kind = Kind::part, .call = 1, .bytes = "message"});
  EXPECT_THAT(answers_[1], ElementsAre("one message"));
  EXPECT_THAT(at_server(), ElementsAre("pause 3"));
  server_sends({.kind = Kind::part, .call = 3, .bytes = "more than was announced"});
  EXPECT_TRUE(pipe_->closed);
}

TEST_F(RelayTest, ResetCancelsAtTheServerHoweverOften) {
  start_grpc();
  for (int i = 0; i < 3'000; ++i) {
    const int32_t id = client_->begin(kWatch);
    ASSERT_EQ(at_server().size(), 1U);
    client_->cancel(id);
    ASSERT_THAT(at_server(), ElementsAre(fmt::format("cancel {}", id)));
  }
  server_sends({.call = 1, .bytes = "late"});
  EXPECT_THAT(answers_, IsEmpty());
  EXPECT_FALSE(client_->has_goaway);
}

TEST_F(RelayTest, BadMessagesEndTheirCallAlone) {
  start_grpc();
  client_->call(kPut, Bytes((2 << 20) + 1, 'x'));
  EXPECT_THAT(at_server(), ElementsAre("begin 1 /etcdserverpb.KV/Put", "cancel 1 code 8"));
  EXPECT_EQ(endings_[1], "8 grpc: received message larger than max (2097153 vs. 2097152)");
  client_->send_unframed(client_->begin(kPut), "\1\0\0\0\1x"sv);
  const int32_t cut = client_->begin(kPut);
  client_->send_unframed(cut, "\0\0\0\0\2x"sv);
  client_->end(cut);
  EXPECT_THAT(at_server(), testing::UnorderedElementsAre("begin 3 /etcdserverpb.KV/Put", "cancel 3 code 12",
                                                         "begin 5 /etcdserverpb.KV/Put", "cancel 5 code 13"));
  EXPECT_THAT(endings_[3], testing::StartsWith("12 conclave: compressed"));
  EXPECT_EQ(endings_[5], "13 conclave: the gRPC request message is truncated");
  client_->call(kPut, Bytes(2 << 20, 'x'));
  EXPECT_THAT(at_server(), ElementsAre("begin 7 /etcdserverpb.KV/Put", "message 7 of 2097152", "end 7"));
}

TEST_F(RelayTest, JsonClientIsSentToHttpOneIfTheServerIsTooOld) {
  start_grpc();
  client_->begin("/v3/kv/put", {}, "application/json");
  EXPECT_THAT(at_server(), ElementsAre("begin 1 POST /v3/kv/put"));
  server_ends(1, api::StatusCode::unimplemented, "unknown method POST /v3/kv/put");
  EXPECT_EQ(endings_[1], fmt::format("reset {}", int{NGHTTP2_HTTP_1_1_REQUIRED}));
}

TEST_F(RelayTest, RequestsThatArriveInPartAreBounded) {
  settings_.limits.partial_bytes_max = 2'500;
  start_grpc();
  for (int i = 0; i < 3; ++i) {
    client_->send_unframed(client_->begin(kPut), Bytes("\0\0\1\0\0"sv) + Bytes(1'000, 'x'));
    exchange();
  }
  EXPECT_THAT(endings_, ElementsAre(testing::Pair(5, "8 etcdserver: too many requests")));
}

TEST_F(RelayTest, StreamThatIsNotReadIsPausedAndHoldsUpNoOther) {
  settings_.limits.pause_bytes = 100'000;
  start_grpc(65'535);
  client_->unread = client_->begin(kWatch);
  client_->call(kPut, "a");
  at_server();
  for (char c = 'a'; c < 'e'; ++c) server_sends({.call = 1, .bytes = Bytes(60'000, c)});
  EXPECT_THAT(at_server(), ElementsAre("pause 1"));
  EXPECT_FALSE(server_.pipe->paused);
  server_sends({.call = 3, .bytes = "done"});
  EXPECT_THAT(answers_[3], ElementsAre("done"));
  client_->read_again();
  EXPECT_THAT(at_server(), ElementsAre("resume 1"));
  EXPECT_THAT(answers_[1], ElementsAre(Bytes(60'000, 'a'), Bytes(60'000, 'b'), Bytes(60'000, 'c'), Bytes(60'000, 'd')));
}

TEST_F(RelayTest, StatusWaitsBehindMessagesThatAreNotRead) {
  start_grpc(65'535);
  client_->unread = client_->begin(kWatch);
  exchange();
  server_sends({.call = 1, .bytes = Bytes(100'000, 'a')});
  server_ends(1, api::StatusCode::unavailable, "gone");
  EXPECT_THAT(endings_, IsEmpty());
  client_->read_again();
  exchange();
  EXPECT_EQ(answers_[1].size(), 1U);
  EXPECT_EQ(endings_[1], "14 gone");
}

TEST_F(RelayTest, SideIsNotReadWhileTheOtherIsFull) {
  start_grpc();
  pipe_->stuck = server_.pipe->stuck = true;
  client_->call(kPut, Bytes(settings_.limits.congested_bytes, 'x'));
  exchange();
  EXPECT_TRUE(pipe_->paused);
  server_sends({.call = 1, .bytes = Bytes(2 * settings_.limits.congested_bytes, 'y')});
  EXPECT_TRUE(server_.pipe->paused);
  EXPECT_THAT(answers_, IsEmpty());
  for (int i = 0; i < 3; ++i) {
    pipe_->unsent = server_.pipe->unsent = 0;
    executor_.advance(Duration::millis(1));
  }
  exchange();
  EXPECT_FALSE(pipe_->paused || server_.pipe->paused);
  EXPECT_EQ(answers_[1].size(), 1U);
}

TEST_F(RelayTest, ClientWithTheLargestBuffersIsDropped) {
  settings_.limits.buffer_bytes_max = 500'000;
  start_grpc(65'535);
  const auto other = clients_.connect({"10.0.0.8", 4000});
  client_->unread = client_->begin(kWatch);
  exchange();
  server_sends({.call = 1, .bytes = Bytes(600'000, 'a')});
  executor_.advance(Duration::seconds(1));
  EXPECT_TRUE(pipe_->closed && server_.pipe->closed);
  EXPECT_FALSE(other->closed);
}

TEST_F(RelayTest, PingIsAnsweredOnlyForAServerThatAnswers) {
  start_grpc();
  client_->ping();
  EXPECT_THAT(at_server(), IsEmpty());
  EXPECT_EQ(client_->pings_answered, 1U);
  executor_.advance(Duration::seconds(10));
  client_->ping();
  EXPECT_THAT(at_server(), ElementsAre("begin 4"));
  EXPECT_EQ(client_->pings_answered, 1U);
  server_ends(4, api::StatusCode::unimplemented);
  EXPECT_EQ(client_->pings_answered, 2U);
}

TEST_F(RelayTest, HealthServiceIsAnsweredHere) {
  start_grpc();
  client_->call("/grpc.health.v1.Health/Check", "");
  client_->call("/grpc.health.v1.Health/Check", "\n\1x");
  client_->call("/grpc.health.v1.Health/Watch", "");
  EXPECT_THAT(at_server(), IsEmpty());
  EXPECT_THAT(answers_[1], ElementsAre("\x08\x01"));
  EXPECT_THAT(answers_[5], ElementsAre("\x08\x01"));
  EXPECT_THAT(endings_, ElementsAre(testing::Pair(1, "0 "), testing::Pair(3, "5 unknown service")));
}

TEST_F(RelayTest, CallsEndAsUnavailableWhenTheServerGoes) {
  start_grpc();
  client_->call(kPut, "a");
  exchange();
  server_.pipe->handler->on_closed({ErrorKind::closed, "gone"});
  exchange();
  EXPECT_EQ(endings_[1], "14 conclave: the connection to the server is lost; a write may have been applied");
  EXPECT_TRUE(client_->has_goaway && pipe_->closed);
}

TEST_F(RelayTest, ClientGetsNoByteWhileTheServerIsSilentOrSpeaksAnotherProtocol) {
  start();
  pipe_->handler->on_data(client_->take());
  executor_.advance(Duration::seconds(1));
  server_.pipe->handler->on_data("HTTP/1.1 400 Bad Request\r\n\r\n");
  EXPECT_EQ(pipe_->received, "");
  EXPECT_TRUE(pipe_->closed && server_.pipe->closed);
}

TEST_F(RelayTest, WithoutAServerTheClientGetsNoByte) {
  server_.is_down = true;
  start();
  pipe_->handler->on_data(client_->take());
  EXPECT_TRUE(pipe_->closed);
  EXPECT_EQ(pipe_->received, "");
}

TEST_F(RelayTest, StopEndsStreamsAndAwaitsOtherCalls) {
  start_grpc();
  client_->begin(kWatch);
  client_->call(kPut, "a");
  at_server();
  relay_->stop();
  EXPECT_THAT(at_server(), ElementsAre("cancel 1 code 14"));
  EXPECT_TRUE(client_->has_goaway);
  EXPECT_EQ(endings_[1], "14 etcdserver: server stopped");
  EXPECT_FALSE(pipe_->closed);
  server_ends(3);
  EXPECT_EQ(endings_[3], "0 ");
  EXPECT_TRUE(pipe_->closed);
}

TEST_F(RelayTest, HttpOnePassesUnchangedWithItsHalfClose) {
  start();
  pipe_->handler->on_data("P");
  EXPECT_EQ(server_.pipe, nullptr);
  pipe_->handler->on_data("OST /v3/watch");
  EXPECT_EQ(server_.pipe->received, Bytes(kProxyLine) + "POST /v3/watch");
  EXPECT_TRUE(pipe_->handler->on_data_end());
  EXPECT_TRUE(server_.pipe->data_ended);
  server_.pipe->handler->on_data("HTTP/1.1 200");
  EXPECT_EQ(pipe_->received, "HTTP/1.1 200");
  EXPECT_FALSE(pipe_->closed);
  server_.pipe->handler->on_closed({ErrorKind::closed, "done"});
  EXPECT_TRUE(pipe_->closed);
}

TEST_F(RelayTest, SilentClientsProxiesAndThoseOverTheLimitNeverReachTheServer) {
  settings_.limits.connections_max = 2;
  start();
  const auto proxy = clients_.connect({"10.0.0.8", 4000});
  EXPECT_TRUE(clients_.connect({"10.0.0.9", 4000})->closed);
  proxy->handler->on_data(kProxyLine);
  EXPECT_TRUE(proxy->closed);
  executor_.advance(settings_.limits.patience - Duration::seconds(1));
  EXPECT_FALSE(pipe_->closed);
  executor_.advance(Duration::seconds(2));
  EXPECT_TRUE(pipe_->closed);
  EXPECT_EQ(server_.pipe, nullptr);
}

}  // namespace
}  // namespace conclave::relay
