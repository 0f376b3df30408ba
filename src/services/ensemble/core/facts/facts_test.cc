// What a leader of ZooKeeper 3.8.0 wrote into its log gives the same state as at its own servers, one fact after the
// other.
#include "services/ensemble/core/facts/facts.h"

#include <gtest/gtest.h>

#include "admin/migrate/core/make_state.h"
#include "services/ensemble/core/facts/requests.h"
#include "services/ensemble/core/facts/servers.h"
#include "services/ensemble/core/facts/tree_sum.h"
#include "state/service/foreign/foreign_state.h"
#include "wire/apache/log.h"
#include "wire/apache/quorum_message.h"
#include "wire/apache/snapshot.h"
#include "wire/apache/testing/recordings.h"
#include "wire/zookeeper/requests.h"

namespace conclave::ensemble::facts_test {
namespace {

namespace apache = wire::apache;

constexpr ReplicaId kSelf(4);

struct FactsTest : ::testing::Test {
  // The state of a new server.
  FactsTest() {
    const Bytes file = apache::recording("f01-snapshot.0");
    BytesView in = file;
    apache::SnapshotReader reader(apache::SnapshotForm::file);
    for (auto item = reader.next(&in, true); !std::holds_alternative<apache::SnapshotEnd>(*item);
         item = reader.next(&in, true)) {
      if (const auto* list = std::get_if<apache::AclList>(&*item)) tree.tree.add(*list);
      if (const auto* node = std::get_if<apache::SnapshotNode>(&*item)) {
        EXPECT_TRUE(tree.tree.add(*node));
      }
    }
    EXPECT_TRUE(migrate::make_state(tree, kSelf, state));
  }
  Result<state::Applied> apply(const apache::Transaction& transaction) {
    const auto facts = facts_of(transaction, state, kSelf);
    if (!facts) return std::unexpected(facts.error());
    refusal = facts->refusal;
    return state.apply(facts->transaction);
  }

  migrate::ApacheState tree;
  state::Service state;
  std::optional<state::Outcome> refusal;
};

TEST_F(FactsTest, TheStateIsThatOfTheLeaderAfterEachTransaction) {
  const Bytes log = apache::recording("f03-log.100000001") + Bytes(100, '\0');
  BytesView in = log;
  apache::LogReader reader;
  TreeSum sum;
  sum.begin(tree.tree.digest());
  for (uint32_t number = 1;; ++number) {
    const auto item = reader.next(&in, true);
    ASSERT_TRUE(item);
    if (std::holds_alternative<apache::LogEnd>(*item)) {
      EXPECT_EQ(number, 25u);
      return;
    }
    SCOPED_TRACE(number);
    const auto transaction = apache::decode_transaction(std::get<apache::LogRecord>(*item).transaction);
    ASSERT_TRUE(transaction);
    tree.tree.apply(*transaction);
    sum.leave(*transaction, state);
    const auto applied = apply(*transaction);
    ASSERT_TRUE(applied) << applied.error().message;
    sum.enter(state);
    if (transaction->digest) {
      EXPECT_EQ(sum.get(), transaction->digest->sum);
    }
    EXPECT_FALSE(applied->skipped);
    EXPECT_EQ(state.last_zxid(), Zxid(Epoch(1), number));
    EXPECT_EQ(state.session_count(), tree.tree.sessions().size());

    state::ForeignState open;
    ASSERT_TRUE(open.copy_from(state));
    size_t nodes = 0;
    open.for_each([&](const state::ForeignNode& node) {
      ++nodes;
      const auto theirs = tree.tree.nodes().find(node.path == "/" ? "" : BytesView(node.path));
      ASSERT_NE(theirs, tree.tree.nodes().end()) << node.path;
      if (node.path == "/zookeeper/config") return;
      const apache::NodeStat& stat = theirs->second.stat;
      EXPECT_EQ(theirs->second.data.value_or(""), node.data) << node.path;
      EXPECT_EQ(std::tuple(stat.czxid, stat.mzxid, stat.pzxid, stat.ctime_ms, stat.mtime_ms, stat.version,
                           stat.aversion, int64_t{stat.cversion}),
                std::tuple(node.czxid, node.mzxid, node.pzxid, node.ctime_ms, node.mtime_ms, node.version,
                           node.aversion, node.creates))
          << node.path;
      if (node.kind == state::NodeKind::ephemeral) {
        EXPECT_EQ(stat.owner, node.owner) << node.path;
      }
    });
    EXPECT_EQ(nodes, tree.tree.nodes().size());
  }
}

// A leader knows the digest before anything is applied.
TEST_F(FactsTest, TheSumOfWhatIsProposedIsThatOfTheLeader) {
  const Bytes log = apache::recording("f03-log.100000001") + Bytes(100, '\0');
  BytesView in = log;
  apache::LogReader reader;
  ProposedSum sum;
  sum.begin(tree.tree.digest());
  size_t compared = 0;
  for (auto item = reader.next(&in, true); std::holds_alternative<apache::LogRecord>(*item);
       item = reader.next(&in, true)) {
    const auto transaction = apache::decode_transaction(std::get<apache::LogRecord>(*item).transaction);
    ASSERT_TRUE(transaction);
    const auto after = sum.after(*transaction, state);
    if (!transaction->digest) continue;
    EXPECT_EQ(after, transaction->digest->sum) << transaction->header.zxid.value;
    ++compared;
  }
  EXPECT_GT(compared, 15u);
}

apache::Transaction transaction(uint32_t number, apache::OpCode type, auto body) {
  return {.header = {.session = SessionId(7), .xid = 1, .zxid = Zxid(Epoch(1), number), .time_ms = 5, .type = type},
          .body = std::move(body),
          .digest = {}};
}

TEST_F(FactsTest, ARefusedRequestTakesItsNumberAndIsToldAsItWas) {
  ASSERT_TRUE(apply(transaction(1, apache::OpCode::error, apache::Refusal{apache::ErrorCode::node_exists})));
  EXPECT_EQ(refusal->code, state::Code::node_exists);
  const apache::Multi multi{{{apache::OpCode::create, apache::Create{.path = "/n"}},
                             {apache::OpCode::error, apache::Refusal{apache::ErrorCode::no_node}},
                             {apache::OpCode::error, apache::Refusal{apache::ErrorCode::runtime_inconsistency}}}};
  ASSERT_TRUE(apply(transaction(2, apache::OpCode::multi, multi)));
  EXPECT_EQ(refusal->code, state::Code::no_node);
  ASSERT_EQ(refusal->ops.size(), 3u);
  EXPECT_EQ(refusal->ops[0].code, state::Code::ok);
  EXPECT_EQ(refusal->ops[2].code, state::Code::runtime_inconsistency);
  EXPECT_FALSE(state.exists("/n"));
  EXPECT_EQ(state.last_zxid(), Zxid(Epoch(1), 2));
}

TEST_F(FactsTest, WhatDoesNotFitIsNotApplied) {
  const std::vector<state::AclEntry> open;
  for (const auto& wrong : {transaction(1, apache::OpCode::create, apache::Create{.path = "/a/b"}),
                            transaction(1, apache::OpCode::create, apache::Create{.path = "/zookeeper"}),
                            transaction(1, apache::OpCode::create, apache::Create{.path = "a"}),
                            transaction(1, apache::OpCode::create, apache::Create{.path = "/e", .ephemeral = true}),
                            transaction(1, apache::OpCode::delete_node, apache::Delete{"/a"}),
                            transaction(1, apache::OpCode::delete_node, apache::Delete{"/zookeeper"}),
                            transaction(1, apache::OpCode::delete_node, apache::Delete{""}),
                            transaction(1, apache::OpCode::set_data, apache::SetData{.path = "/a"}),
                            transaction(1, apache::OpCode::set_acl, apache::SetAcl{.path = "/a"})}) {
    const auto applied = apply(wrong);
    ASSERT_FALSE(applied);
    EXPECT_EQ(applied.error().kind, ErrorKind::corrupt);
  }
  EXPECT_TRUE(apply(transaction(1, apache::OpCode::create, apache::Create{.path = "/a"})));
}

state::ReconfigRequest::Joining newcomer(uint8_t number) {
  const std::string host = "h" + std::to_string(number);
  return {.id = ReplicaId(number),
          .voter = true,
          .address = {.peers = {{host, 2888}}, .election_port = 3888, .client = state::HostPort{host, 2181}}};
}

TEST(ServersTest, ServersComeAndGo) {
  const auto now = apache::parse_quorum_config(
      "server.1=h1:2888:3888:participant;2181\nserver.2=h2:2888:3888:participant;2181\n"
      "server.3=h3:2888:3888:participant;2181\nversion=7");
  ASSERT_TRUE(now);
  const auto numbers = [&](const state::ReconfigRequest& change) {
    std::string text;
    const auto next = changed_servers(*now, change, /*leader=*/3);
    if (!next) return std::to_string(static_cast<int>(next.error()));
    for (const auto& server : next->members.servers) text += std::to_string(server.id);
    return text;
  };
  EXPECT_EQ(numbers({.joining = {newcomer(4)}, .leaving = {ReplicaId(1), ReplicaId(9)}, .version = 7}), "234");
  EXPECT_EQ(numbers({.whole = true, .joining = {newcomer(5), newcomer(4)}}), "45");
  EXPECT_EQ(numbers({.joining = {newcomer(1)}}), "123") << "it takes its own place";

  EXPECT_EQ(numbers({.joining = {newcomer(4)}, .version = 6}), "-103");
  EXPECT_EQ(numbers({.leaving = {ReplicaId(1), ReplicaId(2)}}), "-8") << "fewer than two voters";
  auto wrong = newcomer(4);
  wrong.address.client.reset();
  EXPECT_EQ(numbers({.joining = {wrong}}), "-8") << "each names its three ports";
  wrong = newcomer(4);
  wrong.address.peers = {{"h1", 2888}};
  EXPECT_EQ(numbers({.joining = {wrong}}), "-8") << "server 1 is there";
  wrong = newcomer(3);
  wrong.address.peers = {{"elsewhere", 2888}};
  EXPECT_EQ(numbers({.joining = {wrong}}), "-8") << "the leader has to stay where it is";
}

// Requests in the words in which an Apache server forwards them.
TEST(RequestsTest, AreThoseThatAnApacheServerForwards) {
  const state::Acl all = {{state::kAllPermissions, "world", "anyone"}};
  const auto check = [](std::string_view name, const state::RequestBody& request) {
    const Bytes packet = apache::recording(name);
    const auto message = apache::decode_quorum_message(packet);
    ASSERT_TRUE(message);
    const auto& forwarded = std::get<apache::ForwardedRequest>(*message);
    const auto worded = to_wire(request);
    ASSERT_TRUE(worded);
    EXPECT_EQ(worded->op, forwarded.op) << name;
    EXPECT_EQ(worded->body, forwarded.body) << name;
  };
  check("q20-request-createsession",
        state::CreateSessionRequest{.id = SessionId(1), .password = {}, .timeout_ms = 10'000});
  check("q21-request-create", state::CreateRequest{.path = "/a", .data = "hello", .acl = all});
  check("q25-request-closesession", state::CloseSessionRequest{});
  const auto joining = to_wire(state::ReconfigRequest{.joining = {newcomer(4), newcomer(5)}});
  ASSERT_TRUE(joining);
  EXPECT_EQ(wire::zookeeper::Reader(joining->body).get<wire::zookeeper::ReconfigRequest>().joining_servers,
            "server.4=h4:2888:3888:participant;h4:2181,server.5=h5:2888:3888:participant;h5:2181")
      << "line ends separate nothing there";
  EXPECT_EQ(to_wire(state::CheckRequest{.path = "/a"}).error(), state::Code::unimplemented)
      << "it would spoil their logs";
  EXPECT_EQ(to_wire(state::AcquireLockRequest{}).error(), state::Code::unimplemented);
}

}  // namespace
}  // namespace conclave::ensemble::facts_test
