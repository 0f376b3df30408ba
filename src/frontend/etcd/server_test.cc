#include "frontend/etcd/server.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "frontend/etcd/core/tokens.h"
#include "frontend/etcd/testing/world.h"
#include "state/keys/testing/master.h"

namespace conclave::frontend::etcd::testing {
namespace server_test {

using api::Method;
using keys::testing::put;
using keys::testing::txn;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

Bytes post(std::string_view path, std::string_view body, std::string_view fields = "") {
  return fmt::format("POST /v3/{} HTTP/1.1\r\n{}Content-Length: {}\r\n\r\n{}", path, fields, body.size(), body);
}

class EtcdServerTest : public ::testing::Test {
 protected:
  Bytes answer(BytesView request) {
    world.feed(*http, request);
    return std::exchange(http->received, {});
  }

  World world{{.limits = {.calls_max = 3, .unsent_bytes_max = 5 << 20}}};
  Client client{world};
  std::shared_ptr<env::Pipe> http = world.network.connect({"10.0.0.8", 999});
};

TEST_F(EtcdServerTest, ALinearizableReadWaitsForTheBarrierAndASerializableOneDoesNot) {
  world.replica.hold_syncs = true;
  const uint64_t strict = client.call(Method::range, keys::RangeRequest{.key = "a"});
  EXPECT_EQ(client.status(client.call(Method::range, keys::RangeRequest{.key = "a", .serializable = true})), "");
  EXPECT_EQ(client.status(strict), "open");
  world.elsewhere(txn(put("a")));
  world.replica.complete_syncs();
  EXPECT_EQ(client.responses<keys::RangeResponse>(strict).at(0).count, 1);
}

TEST_F(EtcdServerTest, WritesThatPileUpAreRefusedAndThoseWithoutAnOutcomeTimeOut) {
  world.replica.hold = true;
  for (int i = 0; i < 3; ++i) client.call(Method::put, put("a"));
  EXPECT_EQ(client.status(client.call(Method::put, put("b"))), "etcdserver: too many requests");
  world.replica.fail_held(0, state::Code::connection_loss);
  EXPECT_EQ(client.status(1), "etcdserver: request timed out");
  world.executor.advance(Duration::seconds(8));
  EXPECT_EQ(client.status(2), "etcdserver: request timed out");
  world.replica.let_go();
  EXPECT_THAT(world.audit_log.take(),
              ElementsAre("putKey b: etcdserver: too many requests", "putKey a?", "putKey a", "putKey a"));
  EXPECT_EQ(world.server->figures().under_way, 0U);
}

TEST_F(EtcdServerTest, AuditedSubtreesSelectOverlappingRangesAndEverythingThatIsNotAKey) {
  world.audit_log.filter = audit::Filter({}, {"/app"});
  const Bytes no_end(1, '\0');
  const std::vector<keys::DeleteRequest> deletions = {{"/", "0"},        {"/a", no_end}, {"/app-", "/app/b"},
                                                      {"/app/x", ""},    {"/a", "/app"}, {"/app-", "/app/"},
                                                      {"/app0", no_end}, {"/", ""}};
  for (const keys::DeleteRequest& deletion : deletions) client.call(Method::delete_range, deletion);
  client.call(Method::lease_revoke, api::LeaseId{7});
  client.call(Method::snapshot, api::Empty{});
  EXPECT_THAT(world.audit_log.take(),
              ElementsAre("deleteKeys /", "deleteKeys /a", "deleteKeys /app-", "deleteKeys /app/x",
                          ::testing::StartsWith("revokeLease 7"), ::testing::StartsWith("backup")));
}

TEST(EtcdSearches, WaitForEachOtherAndAreNotSentOnceTheyHaveTimedOut) {
  World world;
  Client client(world);
  world.replica.hold = true;
  keys::TxnRequest search = txn(put("count"));
  search.compare.resize(100, {.key = "x", .range_end = "y"});
  const uint64_t first = client.call(Method::txn, search), second = client.call(Method::txn, search);
  const uint64_t plain = client.call(Method::put, put("a"));
  world.replica.hold = false;
  world.replica.let_go();
  EXPECT_EQ(client.status(first), "");
  EXPECT_EQ(client.status(plain), "");
  EXPECT_EQ(client.status(second), "open");
  world.executor.advance({});
  EXPECT_EQ(client.status(second), "");

  world.replica.hold = true;
  for (int i = 0; i < 5; ++i) client.call(Method::txn, search);
  world.executor.advance(Duration::seconds(8));
  world.replica.hold = false;
  world.replica.let_go();
  world.executor.advance({});
  EXPECT_EQ(world.replica.state().keyspace().find("count")->put().version, 3);
  EXPECT_EQ(world.server->figures().under_way, 0U);
}

TEST(EtcdBarrier, ManyReadsBehindItAreAnsweredOverSeveralTurns) {
  World world;
  Client client(world);
  world.replica.hold_syncs = true;
  for (int i = 0; i < 2000; ++i) client.call(Method::range, keys::RangeRequest{.key = "a"});
  world.replica.complete_syncs();
  EXPECT_GT(world.server->figures().under_way, 1000U);
  world.executor.advance({});
  EXPECT_EQ(client.status(2000), "");
  EXPECT_EQ(world.server->figures().under_way, 0U);
}

TEST_F(EtcdServerTest, AReplicaThatHasLeftDoesNotAnswerFromTheStateBeforeTheWrite) {
  world.replica.hold = true;
  const uint64_t call = client.call(Method::put, put("a"));
  const Bytes verdict = encode(keys::Verdict{.revision = 9, .changed = true, .branches = "\1"});
  world.replica.answer_held(0, {.outcome = {.ops = {{.kind = state::OpKind::keys, .path = verdict}}}, .last = true});
  EXPECT_EQ(client.status(call), "etcdserver: request timed out");
}

TEST_F(EtcdServerTest, WithoutTheCellOnlyOldReadsAndTheStatusAreAnswered) {
  world.replica.set_serving(false);
  EXPECT_EQ(client.status(client.call(Method::put, put("a"))), "etcdserver: no leader");
  EXPECT_EQ(client.status(client.call(Method::range, keys::RangeRequest{.key = "a"})), "etcdserver: no leader");
  EXPECT_EQ(client.status(client.call(Method::range, keys::RangeRequest{.key = "a", .serializable = true})), "");
  EXPECT_THAT(client.responses<api::StatusResponse>(client.call(Method::status, api::Empty{})).at(0).errors,
              ElementsAre("etcdserver: no leader"));
  EXPECT_THAT(answer("GET /health HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 503"));
}

TEST_F(EtcdServerTest, ALoginHoldsUntilItsTimeIsOverAndGuessesAreLimited) {
  client.call(Method::user_add, api::UserAddRequest{.name = "root", .password = "secret"});
  client.call(Method::user_grant_role, api::GrantRoleRequest{"root", "root"});
  client.call(Method::auth_enable, api::Empty{});
  EXPECT_THAT(world.replica.state().keyspace().users().find("root")->password, StartsWith("$scrypt$"));
  const auto log_in = [&](std::string name, std::string password) {
    const uint64_t call =
        client.call(Method::authenticate, api::PasswordRequest{std::move(name), std::move(password), ""});
    world.executor.advance(Duration::millis(1));
    return call;
  };
  client.token = client.responses<api::AuthenticateResponse>(log_in("root", "secret")).at(0).token;
  EXPECT_EQ(client.status(client.call(Method::put, put("a"))), "");
  EXPECT_THAT(client.status(log_in("nobody", "secret")), HasSubstr("authentication failed"));
  for (int i = 0; i < 10; ++i) EXPECT_THAT(client.status(log_in("root", "guess")), HasSubstr("authentication failed"));
  EXPECT_EQ(client.status(log_in("root", "guess")), "etcdserver: too many requests");
  world.clock.time = world.clock.time + Duration::seconds(3601);
  EXPECT_EQ(client.status(client.call(Method::put, put("a"))), "etcdserver: invalid auth token");
}

TEST_F(EtcdServerTest, AuthenticationNeedsARootWhoCanLogIn) {
  client.call(Method::user_add, api::UserAddRequest{.name = "root", .options = api::UserOptions{.no_password = true}});
  client.call(Method::user_grant_role, api::GrantRoleRequest{"root", "root"});
  EXPECT_THAT(client.status(client.call(Method::auth_enable, api::Empty{})), HasSubstr("etcdctl user passwd root"));
  client.call(Method::user_change_password, api::PasswordRequest{"root", "secret", ""});
  EXPECT_EQ(client.status(client.call(Method::auth_enable, api::Empty{})), "");
}

TEST(EtcdStart, CallsWaitUntilTheReplicaServesButProbesDoNot) {
  World world({}, /*serves=*/false);
  Client client(world);
  const auto json = world.network.connect({"10.0.0.8", 999}), probe = world.network.connect({"10.0.0.8", 998});
  const uint64_t call = client.call(Method::put, put("a"));
  world.feed(*json, post("kv/put", R"({"key":"Yg=="})"));
  world.feed(*probe, "GET /livez HTTP/1.1\r\n\r\nGET /health HTTP/1.1\r\n\r\n");
  world.executor.advance(Duration::seconds(20));
  EXPECT_EQ(client.pipe->received + json->received, "");
  EXPECT_THAT(probe->received, ::testing::ContainsRegex("200 OK.*503 Refused"));
  world.replica.set_serving(true);
  world.executor.advance(Duration::seconds(1));
  EXPECT_EQ(client.status(call), "");
  EXPECT_THAT(json->received, StartsWith("HTTP/1.1 200"));
}

TEST(EtcdStart, AReplicaThatFindsNoQuorumAnswersLocalReadsAfterTenSeconds) {
  World world({}, /*serves=*/false);
  world.elsewhere(keys::AnnounceRequest{1, "http://a:2379"});
  Client client(world);
  const uint64_t call = client.call(Method::range, keys::RangeRequest{.key = "a", .serializable = true});
  world.executor.advance(Duration::seconds(9));
  EXPECT_EQ(client.status(call), "open");
  world.executor.advance(Duration::seconds(2));
  EXPECT_EQ(client.status(call), "");
}

TEST_F(EtcdServerTest, ALivenessProbeNeedsNeitherAQuorumNorFreeMemory) {
  world.replica.set_serving(false);
  EXPECT_THAT(answer("GET /health?serializable=true HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 200"));
  world.state_bytes_max = 100;
  EXPECT_THAT(answer("GET /health?serializable=true HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(answer("GET /health?exclude=NOSPACE&serializable=true HTTP/1.1\r\n\r\n"), StartsWith("HTTP/1.1 200"));
}

TEST_F(EtcdServerTest, ReadinessNeedsAQuorumButNoFreeMemory) {
  const auto get = [&](std::string_view target) {
    const Bytes all = answer(fmt::format("GET {} HTTP/1.1\r\n\r\n", target));
    return all.substr(9, 4) + all.substr(all.find("\r\n\r\n") + 4);
  };
  world.state_bytes_max = 100;
  EXPECT_EQ(get("/readyz"), "200 ok\n");
  world.replica.set_serving(false);
  EXPECT_THAT(get("/readyz"), StartsWith("503 [+]data_corruption ok\n"));
  EXPECT_EQ(get("/readyz/linearizable_read"), "503 [-]linearizable_read failed: etcdserver: no leader\n\n");
  for (const char* target :
       {"/readyz?exclude=linearizable_read", "/readyz?serializable=true", "/readyz/serializable_read", "/livez"}) {
    EXPECT_EQ(get(target), "200 ok\n") << target;
  }
}

TEST_F(EtcdServerTest, KeepAlivesWaitForAMasterAndKeepTheirOrder) {
  for (const int64_t lease : {1, 2, 3}) world.elsewhere(keys::GrantRequest{lease, 60});
  world.replica.hold = true;
  const uint64_t stream = client.call(Method::lease_keep_alive, api::LeaseId{1});
  world.replica.set_serving(false);
  client.send(stream, api::LeaseId{2});
  world.replica.fail_held(0, state::Code::connection_loss);
  world.replica.hold = false;
  world.executor.advance(Duration::seconds(6));
  EXPECT_TRUE(client.responses<api::LeaseResponse>(stream).empty());
  world.replica.set_serving(true);
  client.send(stream, api::LeaseId{3});
  world.executor.advance(Duration::millis(100));
  std::vector<int64_t> renewed;
  for (const auto& response : client.responses<api::LeaseResponse>(stream)) renewed.push_back(response.id);
  EXPECT_THAT(renewed, ElementsAre(1, 2, 3));
  EXPECT_EQ(client.status(stream), "open");
}

TEST_F(EtcdServerTest, SlowKeepAlivesOvertakeTheWritesAndAreAnsweredOnce) {
  world.elsewhere(keys::GrantRequest{1, 60});
  world.replica.hold = true;
  const uint64_t stream = client.call(Method::lease_keep_alive, api::LeaseId{2});
  client.send(stream, api::LeaseId{1});
  const auto responses = [&] {
    world.executor.run();
    std::vector<std::pair<int64_t, int64_t>> all;
    for (const auto& one : client.responses<api::LeaseResponse>(stream)) all.emplace_back(one.id, one.ttl);
    return all;
  };
  world.executor.advance(Duration::millis(250));
  EXPECT_TRUE(world.replica.leases_to_renew.empty());
  for (const char* attempt : {"the first is lost", "the second is answered"}) {
    world.executor.advance(Duration::seconds(1));
    ASSERT_THAT(std::exchange(world.replica.leases_to_renew, {}), ElementsAre(2, 1)) << attempt;
  }
  world.replica.on_leases_renewed(std::array<int64_t, 2>{0, 60});
  EXPECT_THAT(responses(), ElementsAre(std::pair(1, 60)));
  world.replica.let_go();
  EXPECT_THAT(responses(), ElementsAre(std::pair(2, 0)));
}

TEST_F(EtcdServerTest, WaitingKeepAlivesAreLimitedInNumberAndTime) {
  world.replica.set_serving(false);
  const auto renew = [&] { return client.call(Method::lease_keep_alive, api::LeaseId{1}); };
  const std::vector waiting{renew(), renew(), renew()};
  EXPECT_EQ(client.status(renew()), "etcdserver: no leader");
  EXPECT_EQ(client.status(waiting.back()), "open");
  world.executor.advance(Duration::seconds(8));
  for (const uint64_t call : waiting) EXPECT_EQ(client.status(call), "etcdserver: no leader");
}

TEST(EtcdLimits, RequestsAndTransactionsMayBeAsLargeAsConfigured) {
  World world{{.limits = {.request_sizes = {4 << 20}, .txn_operations_max = 200}}};
  Client client(world);
  EXPECT_EQ(client.status(client.call(Method::put, put("a", Bytes(4'000'000, 'x')))), "");
  EXPECT_EQ(client.status(client.call(Method::put, put("a", Bytes(4'300'000, 'x')))),
            "etcdserver: request is too large");
  keys::TxnRequest many;
  for (int i = 0; i < 200; ++i) many.success.push_back({put(std::to_string(i))});
  EXPECT_EQ(client.status(client.call(Method::txn, many)), "");
  many.success.push_back({put("last")});
  EXPECT_EQ(client.status(client.call(Method::txn, many)), "etcdserver: too many operations in txn request");
}

TEST_F(EtcdServerTest, TheMessagesOfAStreamedRangeAddUpToTheRange) {
  for (int i = 0; i < 100; ++i) world.elsewhere(txn(put(fmt::format("k{:03}", i), Bytes(20'000, 'x'))));
  for (const int64_t limit : {1, 90}) {
    const keys::RangeRequest request{.key = "k", .range_end = "l", .limit = limit};
    const uint64_t whole = client.call(Method::range, request), streamed = client.call(Method::range_stream, request);
    world.elsewhere(txn(put("k089", "later")));
    world.executor.advance(Duration::millis(100));
    const auto chunks = client.responses<api::RangeStreamResponse>(streamed);
    EXPECT_EQ(chunks.size() > 2, limit > 1);
    const api::RangeChunk& last = chunks.back().range_response;
    keys::RangeResponse merged{last.header.value(), {}, last.more, last.count};
    for (const auto& [chunk] : chunks) {
      EXPECT_EQ(chunk.count != 0 || chunk.header.has_value(), &chunk == &last);
      merged.kvs.insert(merged.kvs.end(), chunk.kvs.begin(), chunk.kvs.end());
    }
    const auto wanted = client.responses<keys::RangeResponse>(whole).at(0);
    EXPECT_TRUE(api::encode(api::Format::protobuf, merged) == api::encode(api::Format::protobuf, wanted));
    EXPECT_EQ(client.status(streamed), "");
  }
}

TEST(TokensTest, NoChangedOneIsTaken) {
  const std::string token = make_token("secret", {"ann", 7}, 1000);
  EXPECT_EQ(caller_of_token("secret", "Bearer " + token, 1000).mark, 7U);
  EXPECT_EQ(caller_of_token("another", token, 0).mark, 0U);
  for (size_t i = 0; i + 4 < token.size(); ++i) {
    std::string changed = token;
    changed[i] = changed[i] == 'A' ? 'B' : 'A';
    EXPECT_EQ(caller_of_token("secret", changed, 0).mark, 0U);
    EXPECT_EQ(caller_of_token("secret", token.substr(0, i), 0).mark, 0U);
  }
}

TEST_F(EtcdServerTest, RequestsThatDoNotWaitForEachOtherAreAnsweredInOrder) {
  Bytes answers;
  for (const char c :
       post("kv/put", R"({"key":"YQ=="})") + post("nothing", "") + post("kv/range", R"({"key":"YQ=="})")) {
    answers += answer({&c, 1});
  }
  EXPECT_THAT(answers, ::testing::ContainsRegex("200 OK.*\"revision\":\"2\".*404 Refused.*200 OK.*\"count\":\"1\"}$"));
  EXPECT_THAT(
      answer(post("kv/put", R"({"key":"YQ=="})") + post("kv/range", R"({"key":"YQ=="})", "Connection: close\r\n")),
      HasSubstr(R"("version":"2")"));
  EXPECT_TRUE(http->closed);
}

TEST_F(EtcdServerTest, AStreamTakesRequestsWhileItAnswers) {
  EXPECT_THAT(answer("POST /v3/watch HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n5\r\n{\"cre\r\n"), "");
  EXPECT_THAT(answer("1c\r\nate_request\":{\"key\":\"YQ==\"}}\r\n"), EndsWith("\"created\":true}}\n\r\n"));
  world.elsewhere(txn(put("a")));
  EXPECT_THAT(answer("0\r\n\r\n"), HasSubstr("\"events\""));
  world.server->stop();
  EXPECT_THAT(http->received, EndsWith("\"message\":\"etcdserver: server stopped\"}}\n\r\n0\r\n\r\n"));
}

TEST_F(EtcdServerTest, ABodyThatIsTooLongIsPassedOver) {
  EXPECT_THAT(answer(post("kv/put", Bytes(5 << 20, ' '))), HasSubstr("larger than max"));
  EXPECT_THAT(answer(post("kv/put", R"({"key":"YQ=="})")), StartsWith("HTTP/1.1 200"));
}

TEST_F(EtcdServerTest, PagesOfTheWebAreToldWhy) {
  EXPECT_THAT(answer(post("kv/put", R"({"key":"YQ=="})", "Origin: http://elsewhere\r\n")), StartsWith("HTTP/1.1 403"));
  EXPECT_EQ(world.replica.state().keyspace().key_count(), 0U);
}

TEST_F(EtcdServerTest, OnlyAProxyOnThisMachineNamesTheClient) {
  for (const auto& [from, recorded] : {std::pair("10.0.0.8", "10.0.0.8"), std::pair("127.0.0.1", "10.1.1.1")}) {
    http = world.network.connect({from, 999});
    answer("PROXY TCP4 10.1.1.1 10.0.0.1 5 6\r\n" + post("kv/put", R"({"key":"YQ=="})"));
    EXPECT_EQ(world.audit_log.records.back().who.at(0).id, recorded);
  }
}

TEST_F(EtcdServerTest, WhoIsSilentInARequestOrHoldsTheMostMemoryIsDropped) {
  const auto silent = world.network.connect({"10.0.0.7", 999}), idle = world.network.connect({"10.0.0.7", 998});
  world.feed(*idle, "GET /version HTTP/1.1\r\n\r\n");
  answer("POST /v3/kv/put HTTP/1.1\r\nContent-Length: 5\r\n\r\n{");
  world.executor.advance(Duration::seconds(31));
  EXPECT_TRUE(silent->closed && http->closed);
  client.pipe->unsent = 4 << 20;
  client.call(Method::status, api::Empty{});
  idle->unsent = 2 << 20;
  world.feed(*idle, "GET /version HTTP/1.1\r\n\r\n");
  world.executor.advance(Duration::seconds(1));
  EXPECT_TRUE(client.pipe->closed);
  EXPECT_FALSE(idle->closed);
}

TEST_F(EtcdServerTest, LongAnswersWaitForTheirReaderAndShortOnesGoOn) {
  world.elsewhere(txn(put("long", Bytes(1'000'000, 'x')), put("short")));
  client.pipe->stuck = world.replica.hold_syncs = true;
  const keys::TxnRequest four{.success = std::vector<keys::Operation>(4, {keys::RangeRequest{.key = "long"}})};
  for (int i = 0; i < 3; ++i) client.call(Method::txn, four);
  world.replica.complete_syncs();
  world.executor.advance(Duration::seconds(10));
  EXPECT_LT(client.pipe->unsent, 2'100'000U);
  EXPECT_EQ(client.status(3), "open");
  EXPECT_EQ(client.status(client.call(Method::range, keys::RangeRequest{.key = "short", .serializable = true})), "");
  client.pipe->stuck = false;
  client.pipe->unsent = 0;
  world.executor.advance(Duration::millis(100));
  for (const uint64_t call : {1U, 2U, 3U}) EXPECT_EQ(client.status(call), "");
}

TEST_F(EtcdServerTest, AClientThatHasSaidAllGetsItsAnswersAndTheEnd) {
  for (const std::string_view behind : {"", "\r\n", "GET /health HTTP/1.1\r\n\r\n", "GET /he"}) {
    http = world.network.connect({"10.0.0.8", 999});
    http->handler->on_data(post("kv/put", R"({"key":"YQ=="})").append(behind));
    EXPECT_TRUE(http->handler->on_data_end());
    world.executor.run();
    EXPECT_THAT(http->received, HasSubstr(behind.contains("health") ? "\"health\"" : "\"revision\""));
    EXPECT_TRUE(http->closed) << behind;
  }
}

TEST_F(EtcdServerTest, AHalfCloseDoesNotDiscardAResponseThatIsStillQueued) {
  const Bytes version = "GET /version HTTP/1.1\r\n\r\n";
  for (const std::string_view behind : {"", "GET /health HTTP/1.1\r\n\r\n"}) {
    http = world.network.connect({"10.0.0.8", 999});
    world.feed(*http, version);
    http->unsent = 2 << 20;
    world.feed(*http, behind);
    EXPECT_TRUE(http->handler->on_data_end()) << behind;
    http->unsent = 0;
    world.executor.advance(Duration::seconds(1));
    EXPECT_THAT(http->received, HasSubstr(behind.empty() ? "etcdserver" : "\"health\""));
    EXPECT_TRUE(http->closed) << behind;
  }
}

TEST_F(EtcdServerTest, AReplicaThatOffersItNoMoreLeavesTheListOfMembers) {
  EXPECT_EQ(world.replica.state().keyspace().urls().at(1), "http://a:2379");
  world.server.reset();
  const Server off({world.clock, world.executor, world.entropy, world.replica}, {});
  world.executor.advance(Duration::seconds(1));
  EXPECT_THAT(world.replica.state().keyspace().urls(), ::testing::IsEmpty());
}

TEST_F(EtcdServerTest, AStalledClientIsDroppedBeforeALargerOneThatReads) {
  http->unsent = 1 << 20;
  answer("GET /version HTTP/1.1\r\n\r\n");
  client.pipe->unsent = 3 << 20;
  client.call(Method::status, api::Empty{});
  for (int tick = 0; tick < 50; ++tick, --client.pipe->unsent) {
    world.executor.advance(Duration::millis(100));
    ASSERT_TRUE(tick >= 29 || !http->closed) << "it gets three seconds";
  }
  EXPECT_TRUE(http->closed);
  EXPECT_FALSE(client.pipe->closed);
}

TEST(EtcdIntake, SlowUploadsDelayNeitherRelaysNorModestRequests) {
  World world{{.limits = {.request_bytes_max = 100'000}}};
  const auto begin_put = [&](size_t bytes, size_t sent) {
    auto pipe = world.network.connect({"10.0.0.8", 999});
    world.feed(*pipe, post("kv/put", Bytes(bytes, ' ')).substr(0, sent));
    return pipe;
  };
  for (int i = 0; i < 5; ++i) begin_put(1'000'000, 60'000);
  EXPECT_TRUE(begin_put(1'000'000, 4000)->paused);
  EXPECT_FALSE(begin_put(20'000, 4000)->paused);
  const Client relay(world);
  Bytes frame;
  api::write_frame({.call = 1, .bytes = Bytes(4000, 'x')}, &frame, 1'000'000);
  world.feed(*relay.pipe, frame);
  EXPECT_FALSE(relay.pipe->paused);
}

TEST(EtcdIntake, LargeRequestsWaitForMemoryAndNoneIsRefused) {
  World world{{.limits = {.request_bytes_max = 100'000}}};
  world.replica.hold = true;
  const Bytes request = post("kv/put", fmt::format(R"({{"key":"YQ==","value":"{}"}})", Bytes(80'000, 'A')));
  std::vector<std::pair<std::shared_ptr<env::Pipe>, BytesView>> senders(50);
  for (auto& sender : senders) sender = {world.network.connect({"10.0.0.8", 999}), request};
  for (size_t i = 0; i < 5; ++i) senders[i].second.remove_suffix(1);  // these stop within their requests
  size_t sent = 0;
  const auto send_for = [&](int ms) {
    for (; ms > 0; --ms, world.executor.advance(Duration::millis(1))) {
      for (auto& [pipe, left] : senders) {
        if (pipe->paused || left.empty()) continue;
        const BytesView piece = left.substr(0, pipe->handler->wants_little() ? 4096 : 50'000);
        left.remove_prefix(piece.size());
        sent += piece.size();
        world.feed(*pipe, piece);
      }
    }
  };
  send_for(2000);
  EXPECT_LT(sent, 12 * request.size());
  Client small(world);
  EXPECT_EQ(small.status(small.call(Method::range, keys::RangeRequest{.key = "b", .serializable = true})), "");
  world.replica.hold = false;
  world.replica.let_go();
  send_for(1000);
  for (size_t i = 5; i < senders.size(); ++i) EXPECT_THAT(senders[i].first->received, StartsWith("HTTP/1.1 200"));
}

}  // namespace server_test
}  // namespace conclave::frontend::etcd::testing
