#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "env/memory.h"
#include "frontend/etcd/testing/world.h"
#include "state/keys/testing/master.h"
#include "wire/http2/grpc_client.h"

namespace conclave::frontend::etcd::testing {
namespace http2_test {

using api::Method;
using keys::testing::put;
using keys::testing::txn;
using ::testing::HasSubstr;

// The server, and a client that speaks HTTP/2 to its port.
struct Direct {
  explicit Direct(bool serves = true) : world({}, serves) {
    client.on_message = [this](int32_t id, BytesView message) { messages[id].emplace_back(message); };
    client.on_end = [this](int32_t id, const http2::GrpcClient::Ending& ending) { endings[id] = ending; };
  }

  // Returns false once neither side has anything to say.
  bool step() {
    const Bytes out = client.take();
    if (!out.empty()) world.feed(*pipe, out);
    world.executor.advance(Duration::millis(2));
    const Bytes in = std::exchange(pipe->received, {});
    EXPECT_TRUE(client.feed(in));
    return !in.empty() || !out.empty();
  }
  void exchange() {
    while (step()) continue;
  }
  template <class Message>
  int32_t call(Method method, const Message& message) {
    return client.call(grpc_path(method), api::encode(api::Format::protobuf, message));
  }
  std::string http(std::string_view verb, std::string_view path, BytesView body = {},
                   const http2::GrpcClient::Metadata& fields = {}) {
    const int32_t id = client.begin(path, fields, "text/plain", verb);
    client.send_unframed(id, body);
    client.end(id);
    exchange();
    return endings[id].http_status + " " + endings[id].body;
  }

  World world;
  std::shared_ptr<env::Pipe> pipe = world.network.connect({"10.0.0.9", 999});
  http2::GrpcClient client{65'535};
  std::map<int32_t, std::vector<Bytes>> messages;
  std::map<int32_t, http2::GrpcClient::Ending> endings;
};

TEST(EtcdHttp2, CallsAreServedAfterAProxyLineAndByteByByte) {
  Direct direct;
  const int32_t id = direct.call(Method::put, put("a"));
  for (const char c : "PROXY TCP4 10.1.1.1 10.0.0.1 5 6\r\n" + direct.client.take())
    direct.world.feed(*direct.pipe, {&c, 1});
  direct.exchange();
  EXPECT_EQ(direct.endings[id].code, 0);
  EXPECT_EQ(api::read_protobuf<keys::PutResponse>(direct.messages[id].at(0))->header.revision, 2);
}

TEST(EtcdHttp2, JsonAndPagesAreServedToo) {
  Direct direct;
  EXPECT_THAT(direct.http("POST", "/v3/kv/put", R"({"key":"YQ=="})"),
              ::testing::MatchesRegex(R"(200 .*"revision":"2".*)"));
  EXPECT_THAT(direct.http("POST", "/v3/kv/put"), ::testing::MatchesRegex("400 .*key is not provided.*"));
  EXPECT_THAT(direct.http("POST", "/v3/kv/put", Bytes(5 << 20, ' ')),
              ::testing::MatchesRegex("429 .*larger than max.*"));
  EXPECT_THAT(direct.http("POST", "/v3/kv/put", R"({"key":"Yg=="})", {{"origin", "http://elsewhere"}}),
              HasSubstr("403 "));
  EXPECT_THAT(direct.http("POST", "/v3/lease/keepalive", R"({"ID":1} {"ID":2})"),
              ::testing::MatchesRegex(R"(200 ."result":.*"ID":"1"..)"
                                      "\n"
                                      R"(."result":.*"ID":"2"..)"
                                      "\n"));
  EXPECT_EQ(direct.http("GET", "/health?serializable=true"), R"(200 {"health":"true"})");
  EXPECT_EQ(direct.http("HEAD", "/version"), "200 ");
  EXPECT_EQ(direct.http("GET", "/v3/kv/put"), "405 Method Not Allowed\n");
  EXPECT_EQ(direct.world.replica.state().keyspace().key_count(), 1U);
}

TEST(EtcdHttp2, AStreamThatIsNotReadIsCountedAndHoldsUpNoOther) {
  Direct direct;
  const api::WatchRequest request{api::WatchCreate{.key = "a"}};
  const int32_t unread = direct.client.unread = direct.call(Method::watch, request),
                read = direct.call(Method::watch, request);
  direct.exchange();
  for (int i = 0; i < 40; ++i) {
    direct.world.elsewhere(txn(put("a", Bytes(200'000, 'x'))));
    direct.exchange();
  }
  EXPECT_EQ(direct.messages[read].size(), 41U);
  const size_t held = direct.world.executor.memory().used(env::Use::responses);
  EXPECT_TRUE(held > 1'000'000 && held < 2'500'000) << held;
  direct.client.read_again();
  for (int i = 0; i < 200; ++i) direct.exchange();
  EXPECT_EQ(api::read_protobuf<api::WatchResponse>(direct.messages[unread].back())->header.revision, 41);
}

TEST(EtcdHttp2, StreamsThatNeverReachTheLoopAreCounted) {
  Direct direct;
  for (int i = 0; i < 2000; ++i) direct.client.call("/grpc.health.v1.Health/Watch", "");
  direct.exchange();
  EXPECT_GT(direct.world.executor.memory().used(env::Use::requests), 2000U * 500);
}

TEST(EtcdHttp2, LargeRequestsOnOneConnectionTakeTurns) {
  Direct direct;
  for (int i = 0; i < 80; ++i) direct.call(Method::put, put("a", Bytes(1'000'000, 'x')));
  size_t most = 0;
  while (direct.step()) most = std::max(most, direct.world.executor.memory().used(env::Use::requests));
  EXPECT_TRUE(most > 1'000'000 && most < 20'000'000) << most;
  EXPECT_EQ(direct.world.replica.state().keyspace().revision(), 81);
}

TEST(EtcdHttp2, AStartingReplicaSendsNoByteToAGrpcClient) {
  Direct direct(/*serves=*/false);
  const int32_t id = direct.call(Method::put, put("a"));
  direct.exchange();
  EXPECT_EQ(direct.pipe->writes, 0U);
  direct.world.replica.set_serving(true);
  direct.world.executor.advance(Duration::seconds(1));
  direct.exchange();
  EXPECT_EQ(direct.endings[id].code, 0);
}

TEST(EtcdHttp2, AServerThatStopsEndsItsCallsAndSaysGoodbye) {
  Direct direct;
  const int32_t id = direct.call(Method::watch, api::WatchRequest{api::WatchCreate{.key = "a"}});
  direct.exchange();
  direct.world.server->stop();
  direct.exchange();
  EXPECT_EQ(direct.endings[id].text, "etcdserver: server stopped");
  EXPECT_TRUE(direct.client.has_goaway && direct.pipe->closed);
}

}  // namespace http2_test
}  // namespace conclave::frontend::etcd::testing
