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
  explicit Direct(bool serves = true, bool audits = true) : world({}, serves, audits) {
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
  template <class Message>
  int32_t call_within(std::string_view timeout, Method method, const Message& message) {
    const int32_t id =
        client.call(grpc_path(method), api::encode(api::Format::protobuf, message), {{"grpc-timeout", timeout}});
    exchange();
    return id;
  }
  void wait(Duration time) {
    world.executor.advance(time);
    exchange();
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

// A sort order makes a read take the general path, and means nothing for one key.
TEST(EtcdHttp2, APlainGetHasTheResponseOfAGeneralRange) {
  Direct direct(/*serves=*/true, /*audits=*/false);  // Audited reads always take the general path.
  direct.world.elsewhere(keys::GrantRequest{7, 600});
  direct.world.elsewhere(txn(put("empty", ""), put("leased", "v", 7), put("long", Bytes(9000, 'x')), put("deleted")));
  direct.world.elsewhere(txn(put("medium", Bytes(300, 'x')), keys::DeleteRequest{"deleted"}));
  for (const char* const key : {"empty", "leased", "medium", "long", "deleted", "missing"}) {
    const int32_t plain = direct.call(Method::range, keys::RangeRequest{.key = key, .limit = 1});
    const int32_t general = direct.call(Method::range, keys::RangeRequest{key, "", 1, 0, keys::SortOrder::ascend});
    direct.exchange();
    EXPECT_THAT(direct.messages[plain], ::testing::ElementsAre(direct.messages[general].at(0))) << key;
    EXPECT_EQ(direct.endings.at(plain).code, 0);
  }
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

TEST(EtcdHttp2, AWaiterLeavesTheQueueAtItsDeadline) {
  for (const Method method : {Method::lock, Method::campaign}) {
    Direct direct;
    const keys::Keyspace& keyspace = direct.world.replica.state().keyspace();
    for (const int64_t lease : {1, 2, 3}) direct.world.elsewhere(keys::GrantRequest{lease, 600});
    const int32_t holder = direct.call_within("1S", method, api::CampaignRequest{.name = "l", .lease = 1});
    const int32_t patient = direct.call_within("99999999H", method, api::CampaignRequest{.name = "l", .lease = 2});
    const int32_t waiter = direct.call_within("2S", method, api::CampaignRequest{.name = "l", .lease = 3});
    direct.wait(Duration::millis(1900));
    EXPECT_EQ(keyspace.key_count(), 3U);
    direct.world.executor.advance(Duration::millis(150));
    EXPECT_EQ(keyspace.key_count(), 2U);
    direct.exchange();
    EXPECT_EQ(direct.endings[holder].code, 0);
    EXPECT_EQ(direct.endings[waiter].code, 4);
    EXPECT_FALSE(direct.endings.contains(patient));
  }
}

TEST(EtcdHttp2, StreamsEndAtTheirDeadlinesInEveryUnit) {
  const std::map<std::string_view, int64_t> milliseconds = {{"99000000n", 99}, {"200000u", 200}, {"300m", 300},
                                                            {"4S", 4000},      {"2M", 120'000},  {"1H", 3'600'000}};
  Direct direct;
  for (const auto& [timeout, ms] : milliseconds) {
    const int32_t id = direct.call_within(timeout, Method::watch, api::WatchRequest{api::WatchCreate{.key = "a"}});
    direct.wait(Duration::millis(ms - 30));
    EXPECT_FALSE(direct.endings.contains(id)) << timeout;
    direct.wait(Duration::millis(50));
    EXPECT_EQ(direct.endings[id].code, 4) << timeout;
    EXPECT_EQ(direct.world.server->figures().watches, 0U);
  }
}

TEST(EtcdHttp2, ACallWithAMalformedOrZeroTimeoutHasNoEffect) {
  Direct direct;
  for (const std::string_view timeout : {"", "S", "5", "5s", "-5S", "1.5S", "123456789S"}) {
    EXPECT_EQ(direct.endings[direct.call_within(timeout, Method::put, put("a"))].code, 13) << timeout;
  }
  EXPECT_EQ(direct.endings[direct.call_within("0n", Method::put, put("a"))].code, 4);
  EXPECT_THAT(direct.http("POST", "/v3/kv/put", R"({"key":"YQ=="})", {{"grpc-timeout", "5s"}}), HasSubstr("400 "));
  EXPECT_EQ(direct.world.replica.state().keyspace().key_count(), 0U);
}

TEST(EtcdHttp2, JsonOverHttp1HasDeadlinesToo) {
  World world;
  const auto pipe = world.network.connect({"10.0.0.9", 999});
  int64_t lease = 0;
  const auto lock_within = [&](const std::string& timeout) {
    world.elsewhere(keys::GrantRequest{++lease, 600});
    world.feed(*pipe, "POST /v3/lock/lock HTTP/1.1\r\nGrpc-Timeout: " + timeout + "\r\nContent-Length: 25\r\n\r\n" +
                          R"({"name":"bA==","lease":)" + std::to_string(lease) + "}");
    world.executor.advance(Duration::seconds(2));
    return std::exchange(pipe->received, {});
  };
  EXPECT_THAT(lock_within("soon"), HasSubstr("HTTP/1.1 400"));
  EXPECT_THAT(lock_within("999999999999H"), HasSubstr("HTTP/1.1 200"));
  EXPECT_THAT(lock_within("1S"), HasSubstr("HTTP/1.1 504"));
  EXPECT_EQ(world.replica.state().keyspace().key_count(), 1U);
  EXPECT_EQ(lock_within("0S"), "");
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
