// Transactions of a leader of ZooKeeper 3.8.0: field by field, and back to the same bytes.
#include "wire/apache/transaction.h"

#include <gtest/gtest.h>

#include "wire/apache/quorum_message.h"
#include "wire/apache/testing/recordings.h"

namespace conclave::wire::apache::transaction_test {
namespace {

constexpr SessionId kSession(0x10000041c290000);
const std::vector<Acl> kOpen = {{31, {"world", "anyone"}}};

// What a packet carries.
Bytes transaction_of(std::string_view name) {
  const Bytes packet = recording(name);
  const auto message = decode_quorum_message(packet);
  if (const auto* proposal = std::get_if<Proposal>(&*message)) return Bytes(proposal->transaction);
  return Bytes(std::get<Inform>(*message).transaction);
}

void check(std::string_view name, const Transaction& expected) {
  SCOPED_TRACE(name);
  const Bytes bytes = transaction_of(name);
  const auto transaction = decode_transaction(bytes);
  ASSERT_TRUE(transaction) << transaction.error().message;
  EXPECT_EQ(transaction->header, expected.header);
  EXPECT_TRUE(transaction->body == expected.body);
  EXPECT_EQ(transaction->digest, expected.digest);
  Bytes again;
  encode(expected, &again);
  EXPECT_EQ(again, bytes);
  // Without its digest it is whole, too; in older forms closeSession has no list, and create no number of the parent.
  const OpCode type = expected.header.type;
  const size_t without_digest = bytes.size() - (expected.digest ? 12 : 0);
  for (size_t size = 0; size < bytes.size(); ++size) {
    const bool is_older_form = (type == OpCode::close_session && size == 32) ||
                               ((type == OpCode::create || type == OpCode::create2) && size == without_digest - 4);
    const bool is_whole = size == without_digest || is_older_form;
    EXPECT_EQ(decode_transaction(BytesView(bytes).substr(0, size)).has_value(), is_whole) << size;
  }
}

TransactionHeader header(int32_t xid, uint32_t counter, int64_t time_ms, OpCode type) {
  return {.session = kSession, .xid = xid, .zxid = Zxid(Epoch(1), counter), .time_ms = time_ms, .type = type};
}

TEST(TransactionTest, Sessions) {
  check("p01-createsession", {.header = header(0, 1, 0x1a295431111, OpCode::create_session),
                              .body = CreateSession{10'000},
                              .digest = {{.sum = 1'371'985'504}}});
  check("p13-closesession", {.header = header(0, 19, 0x1a295433e2f, OpCode::close_session),
                             .body = CloseSession{std::vector<BytesView>{"/e"}},
                             .digest = {{.sum = 14'764'515'242}}});
}

TEST(TransactionTest, Creations) {
  check("p02-create", {.header = header(1, 2, 0x1a295431153, OpCode::create),
                       .body = Create{.path = "/a", .data = "hello", .acl = kOpen, .parent_cversion = 1},
                       .digest = {{.sum = 8'238'451'307}}});
  check("p03-create-sequential",
        {.header = header(2, 3, 0x1a29543117d, OpCode::create),
         .body = Create{.path = "/a/s-0000000000", .data = "1", .acl = kOpen, .parent_cversion = 1},
         .digest = {{.sum = 10'995'373'011}}});
  check("p04-create2", {.header = header(3, 4, 0x1a295431190, OpCode::create2),
                        .body = Create{.path = "/a/s-0000000001", .data = "2", .acl = kOpen, .parent_cversion = 2},
                        .digest = {{.sum = 0x239b45e40}}});
  check("p05-create-ephemeral",
        {.header = header(4, 5, 0x1a29543119e, OpCode::create),
         .body = Create{.path = "/e", .data = "x", .acl = kOpen, .ephemeral = true, .parent_cversion = 2},
         .digest = {{.sum = 10'649'683'490}}});
  check("p11-createcontainer", {.header = header(13, 13, 0x1a29543125f, OpCode::create_container),
                                .body = Create{.path = "/c", .data = "", .acl = kOpen, .parent_cversion = 5},
                                .digest = {{.sum = 0x3947d64c7}}});
  auto ttl = header(1, 1, 0x1a2954cf8ab, OpCode::create_ttl);
  ttl.session = SessionId(0x100000e6b730000);
  check("p14-createttl",
        {.header = ttl,
         .body = Create{.path = "/ttl", .data = "1", .acl = kOpen, .parent_cversion = 1, .ttl_ms = 1'500},
         .digest = {{.sum = 0x18386334f}}});
}

TEST(TransactionTest, ChangesOfNodes) {
  check("p07-setdata", {.header = header(7, 8, 0x1a2954311d2, OpCode::set_data),
                        .body = SetData{.path = "/a", .data = "world", .version = 1},
                        .digest = {{.sum = 9'560'430'346}}});
  check("p08-setacl",
        {.header = header(9, 10, 0x1a29543121b, OpCode::set_acl),
         .body = SetAcl{.path = "/a", .acl = {{31, {"world", "anyone"}}, {1, {"digest", "x:y"}}}, .version = 1},
         .digest = {{.sum = 9'006'379'176}}});
  check("p12-delete", {.header = header(15, 15, 0x1a295431277, OpCode::delete_node),
                       .body = Delete{"/a/s-0000000000"},
                       .digest = {{.sum = 15'817'011'959}}});
  auto container = header(0, 8, 0x1a2954cfb7d, OpCode::delete_container);
  container.session = SessionId();
  check("p15-deletecontainer", {.header = container, .body = Delete{"/cont"}, .digest = {{.sum = 0x3215fc379}}});
  auto reconfig = header(1, 2, 0x1a29546dbfa, OpCode::reconfig);
  reconfig.session = SessionId(0x1000008330d0000);
  check("p16-reconfig",
        {.header = reconfig,
         .body = SetData{.path = "/zookeeper/config",
                         .data = "server.1=127.0.0.1:2888:3888:participant;127.0.0.1:2181\n"
                                 "server.2=127.0.0.2:2888:3888:participant;127.0.0.2:2181\n"
                                 "server.3=127.0.0.3:2888:3888:participant;127.0.0.3:2181\n"
                                 "server.4=127.0.0.4:2888:3888:observer;127.0.0.4:2181\nversion=100000002",
                         .version = -1},
         .digest = {{.sum = 1'371'985'504}}});
}

TEST(TransactionTest, Refusals) {
  check("p06-error",
        {.header = header(5, 6, 0x1a2954311a8, OpCode::error), .body = Refusal{ErrorCode::node_exists}, .digest = {}});
  auto moved = header(2, 18, 0x1a295433a0f, OpCode::error);
  moved.session = SessionId(kSession.value + 1);
  check("p17-session-moved", {.header = moved, .body = Refusal{ErrorCode::session_moved}, .digest = {}});
}

TEST(TransactionTest, Multi) {
  check("p09-multi",
        {.header = header(10, 11, 0x1a29543122c, OpCode::multi),
         .body = Multi{{{OpCode::create, Create{.path = "/m", .data = "", .acl = kOpen, .parent_cversion = 4}},
                        {OpCode::set_data, SetData{.path = "/m", .data = "d", .version = 1}},
                        {OpCode::check, Check{.path = "/a", .version = 2}},
                        {OpCode::create, Create{.path = "/m/x", .data = "", .acl = kOpen, .parent_cversion = 1}},
                        {OpCode::delete_node, Delete{"/m/x"}}}},
         .digest = {{.sum = 0x31e07e7f6}}});
  check("p10-multi-failed",
        {.header = header(11, 12, 0x1a295431247, OpCode::multi),
         .body = Multi{{{OpCode::create, Create{.path = "/n", .data = "", .acl = kOpen, .parent_cversion = 5}},
                        {OpCode::error, Refusal{ErrorCode::no_node}},
                        {OpCode::error, Refusal{ErrorCode::runtime_inconsistency}}}},
         .digest = {{.sum = 0x31e07e7f6}}});
}

// A closeSession with these bytes behind its header.
Result<Transaction> close_session(Bytes* bytes, BytesView rest) {
  *bytes = transaction_of("p13-closesession").substr(0, 32).append(rest);
  return decode_transaction(*bytes);
}

// A follower that logs a failed multi after it has applied it has changed the types of the parts, but not their bodies.
TEST(TransactionTest, FailedMultiAsASlowFollowerStoresIt) {
  const MultiPart failure{OpCode::error, Refusal{ErrorCode::node_exists}};
  const TransactionHeader header{.session = kSession, .xid = 1, .zxid = Zxid(7), .type = OpCode::multi};
  Bytes bytes;
  encode({.header = header, .body = Multi{{{OpCode::error, Check{"/epoch", 0}}, failure}}, .digest = {}}, &bytes);
  const auto read = decode_transaction(bytes);
  ASSERT_TRUE(read) << read.error().message;
  EXPECT_TRUE(std::get<Multi>(read->body) == (Multi{{{OpCode::error, Refusal{ErrorCode::ok}}, failure}}));
}

TEST(TransactionTest, CloseSessionWithoutItsNodes) {
  Bytes bytes;
  const auto of_35 = close_session(&bytes, {});
  ASSERT_TRUE(of_35);
  EXPECT_TRUE(of_35->body == decltype(of_35->body)(CloseSession{}));
  EXPECT_FALSE(of_35->digest);

  const auto with_digest = close_session(&bytes, BytesView("\0\0\0\2\0\0\0\0\0\0\0\7", 12));
  ASSERT_TRUE(with_digest);
  EXPECT_FALSE(std::get<CloseSession>(with_digest->body).deleted);
  EXPECT_EQ(with_digest->digest, TreeDigest{.sum = 7});

  const auto as_long = close_session(&bytes, BytesView("\0\0\0\1\0\0\0\4/abc", 12));
  ASSERT_TRUE(as_long) << "one path that takes as many bytes as a digest";
  EXPECT_EQ(std::get<CloseSession>(as_long->body).deleted, std::vector<BytesView>{"/abc"});
  EXPECT_FALSE(as_long->digest);
}

TEST(TransactionTest, CreateBefore34LacksTheParent) {
  Bytes bytes = transaction_of("p02-create");
  bytes.resize(bytes.size() - 16);
  const auto transaction = decode_transaction(bytes);
  ASSERT_TRUE(transaction);
  EXPECT_EQ(std::get<Create>(transaction->body).parent_cversion, -1);
}

TEST(TransactionTest, WhatIsNoTransaction) {
  Bytes bytes = transaction_of("p02-create");
  bytes[31] = 99;
  const auto unknown = decode_transaction(bytes);
  ASSERT_FALSE(unknown);
  EXPECT_EQ(unknown.error().kind, ErrorKind::unsupported);
  EXPECT_EQ(unknown.error().message, "transaction 0x100000002 of type 99 has an unknown operation type");
  EXPECT_FALSE(decode_transaction(transaction_of("p02-create") + "x"));

  Bytes multi = transaction_of("p10-multi-failed");
  multi[39] = static_cast<char>(OpCode::multi);  // the type of its first part
  EXPECT_FALSE(decode_transaction(multi)) << "a multi in a multi";
  multi = transaction_of("p10-multi-failed");
  multi.replace(32, 4, "\x7f\xff\xff\xff");
  EXPECT_FALSE(decode_transaction(multi)) << "two thousand million parts";
}

}  // namespace
}  // namespace conclave::wire::apache::transaction_test
