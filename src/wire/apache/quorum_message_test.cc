// What a leader and learners of ZooKeeper 3.8.0 said to each other: field by field, and back to the same bytes.
#include "wire/apache/quorum_message.h"

#include <gtest/gtest.h>

#include "wire/apache/testing/recordings.h"

namespace conclave::wire::apache::quorum_message_test {
namespace {

constexpr SessionId kSession(0x10000041c290000);
constexpr Epoch kOne(1);
constexpr BytesView kThreeServers =
    "server.1=127.0.0.1:2888:3888:participant\nserver.2=127.0.0.2:2888:3888:participant\n"
    "server.3=127.0.0.3:2888:3888:participant\nversion=0";
const Id kIp = {"ip", "127.0.0.1"};
const Id kBob = {"digest", "bob:fyVmFCwVbTJYrznoSu1koqYEYF0="};

Bytes encoded(const QuorumMessage& message) {
  Bytes bytes;
  encode(message, &bytes);
  return bytes;
}

void check(std::string_view name, const QuorumMessage& expected) {
  SCOPED_TRACE(name);
  const Bytes bytes = recording(name);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_EQ(packet_size(BytesView(bytes).substr(0, size)), 0u) << size;
    EXPECT_FALSE(decode_quorum_message(BytesView(bytes).substr(0, size))) << size;
  }
  EXPECT_EQ(packet_size(bytes + "next"), bytes.size());
  const auto message = decode_quorum_message(bytes);
  ASSERT_TRUE(message) << message.error().message;
  EXPECT_TRUE(*message == expected);
  EXPECT_EQ(encoded(expected), bytes);
}

TEST(QuorumMessageTest, Discovery) {
  check("q01-followerinfo", LearnerInfo{.accepted_epoch = Epoch(0), .server = 1});
  check("q02-observerinfo", LearnerInfo{.observer = true, .accepted_epoch = Epoch(0), .server = 4});
  check("q03-leaderinfo", LeaderInfo{.epoch = kOne});
  check("q04-ackepoch", EpochProof{.last_zxid = Zxid(), .current_epoch = Epoch(0)});
  check("q05-ackepoch-minus-one", EpochProof{.last_zxid = Zxid(kOne, 6), .current_epoch = std::nullopt});
}

TEST(QuorumMessageTest, Synchronisation) {
  check("q06-diff", Diff{Zxid(kOne, 11)});
  check("q07-trunc", Trunc{Zxid(kOne, 11)});
  check("q09-newleader", NewLeader{.epoch = kOne, .config = kThreeServers});
  check("q10-ack-newleader", Ack{Zxid(kOne, 0)});
  check("q11-uptodate", UpToDate{});
}

TEST(QuorumMessageTest, Broadcast) {
  const auto transaction = [](const Bytes& packet, size_t begin) {
    return BytesView(packet).substr(begin, packet.size() - begin - 4);
  };
  const Bytes proposal = recording("p02-create");
  check("p02-create", Proposal{.zxid = Zxid(kOne, 2), .transaction = transaction(proposal, 16)});
  check("p20-ack", Ack{Zxid(kOne, 2)});
  check("p21-commit", Commit{Zxid(kOne, 2)});
  const Bytes inform = recording("p22-inform");
  check("p22-inform", Inform{.zxid = Zxid(kOne, 25), .transaction = transaction(inform, 16)});
  check("p23-commitandactivate", CommitAndActivate{.zxid = Zxid(kOne, 5), .leader = 1});
  const Bytes activate = recording("p24-informandactivate");
  check("p24-informandactivate",
        InformAndActivate{.zxid = Zxid(kOne, 3), .leader = 3, .transaction = transaction(activate, 24)});
}

TEST(QuorumMessageTest, Sessions) {
  check("q12-ping", Ping{Zxid(kOne, 0)});
  check("q13-ping-answer-empty", PingAnswer{.last_proposed = Zxid(kOne, 0), .sessions = {}});
  check("q14-ping-answer-touch", PingAnswer{.last_proposed = Zxid(kOne, 9), .sessions = {{kSession, 10'000}}});
  check("q26-sync-answer", Sync{});
  check("q27-revalidate", Revalidation{{SessionId(kSession.value + 1), 10'000}});
  check("q28-revalidate-valid", RevalidationAnswer{.session = SessionId(kSession.value + 1), .valid = true});
  check("q29-revalidate-invalid", RevalidationAnswer{.session = SessionId(0x100000e6b730001), .valid = false});
}

TEST(QuorumMessageTest, ForwardedRequests) {
  // The client's own bytes: those after session, xid and opcode, up to the identities.
  const auto body = [](const Bytes& packet, size_t size) { return BytesView(packet).substr(32, size - 16); };
  const Bytes session = recording("q20-request-createsession");
  check("q20-request-createsession",
        ForwardedRequest{
            .session = kSession, .xid = 0, .op = OpCode::create_session, .body = body(session, 20), .identities = {}});
  const Bytes create = recording("q21-request-create");
  check("q21-request-create",
        ForwardedRequest{
            .session = kSession, .xid = 1, .op = OpCode::create, .body = body(create, 62), .identities = {{kIp}}});
  const Bytes set_acl = recording("q22-request-setacl");
  check("q22-request-setacl", ForwardedRequest{.session = kSession,
                                               .xid = 9,
                                               .op = OpCode::set_acl,
                                               .body = body(set_acl, 74),
                                               .identities = {{kBob, kIp}}});
  check("q23-request-sync", ForwardedRequest{.session = kSession,
                                             .xid = 12,
                                             .op = OpCode::sync,
                                             .body = BytesView("\0\0\0\2/a", 6),
                                             .identities = {{kBob, kIp}}});
  const Bytes multi = recording("q24-request-multi");
  check(
      "q24-request-multi",
      ForwardedRequest{
          .session = kSession, .xid = 10, .op = OpCode::multi, .body = body(multi, 191), .identities = {{kBob, kIp}}});
  check("q25-request-closesession", ForwardedRequest{.session = SessionId(kSession.value + 1),
                                                     .xid = 3,
                                                     .op = OpCode::close_session,
                                                     .body = {},
                                                     .identities = {{kIp}}});
}

// All packets of one direction, in pieces of any size.
std::vector<std::string_view> types(std::string_view name, size_t piece) {
  const Bytes bytes = recording(name);
  std::vector<std::string_view> out;
  Bytes again;
  Bytes held;
  for (size_t at = 0; at < bytes.size(); at += piece) {
    held += bytes.substr(at, piece);
    for (;;) {
      const size_t size = packet_size(held).value();
      if (size == 0) break;
      const auto message = decode_quorum_message(BytesView(held).substr(0, size));
      EXPECT_TRUE(message);
      if (message) encode(*message, &again);
      out.push_back(to_string(decode_packet(BytesView(held).substr(0, size))->type));
      held.erase(0, size);
    }
  }
  EXPECT_EQ(again, bytes);
  return out;
}

TEST(QuorumMessageTest, Conversations) {
  using Types = std::vector<std::string_view>;
  for (const size_t piece : {1u, 7u, 100'000u}) {
    EXPECT_EQ(types("x01-join-diff-to-leader", piece), (Types{"FOLLOWERINFO", "ACKEPOCH", "ACK"}));
    EXPECT_EQ(types("x02-join-diff-to-learner", piece),
              (Types{"LEADERINFO", "DIFF", "PROPOSAL", "COMMIT", "PROPOSAL", "COMMIT", "PROPOSAL", "COMMIT", "PROPOSAL",
                     "COMMIT", "PROPOSAL", "COMMIT", "NEWLEADER", "UPTODATE"}));
    EXPECT_EQ(types("x03-join-trunc-to-leader", piece), (Types{"FOLLOWERINFO", "ACKEPOCH", "ACK"}));
    EXPECT_EQ(types("x04-join-trunc-to-learner", piece),
              (Types{"LEADERINFO", "TRUNC", "NEWLEADER", "PING", "UPTODATE"}));
  }
}

TEST(QuorumMessageTest, LearnerOf34HasNoConfigurationVersion) {
  const LearnerInfo info{.accepted_epoch = kOne, .server = 2, .config_version = std::nullopt};
  const Bytes bytes = encoded(info);
  EXPECT_EQ(bytes.size(), 32u);
  EXPECT_TRUE(decode_quorum_message(bytes) == QuorumMessage(info));
}

TEST(QuorumMessageTest, LengthsPastTheLimitAreRefusedAtOnce) {
  Bytes head = recording("p02-create").substr(0, 12);
  Writer(&head).put(static_cast<int32_t>(kBufferBytesMax));
  EXPECT_EQ(packet_size(head), 0u) << "the longest data that there may be";
  head.resize(12);
  Writer(&head).put(static_cast<int32_t>(kBufferBytesMax + 1));
  const auto refused = packet_size(head);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().kind, ErrorKind::corrupt);
  EXPECT_EQ(refused.error().message, "a packet has a length of 2097151: the limit is 2097150");
  EXPECT_EQ(packet_size(head, 4'000'000), 0u) << "servers with another jute.maxbuffer";
  head.resize(12);
  Writer(&head).put(int32_t{-2});
  EXPECT_FALSE(packet_size(head));
}

TEST(QuorumMessageTest, EndlessIdentitiesAreRefused) {
  Bytes packet = recording("q11-uptodate").substr(0, 16);
  Writer(&packet).put(INT32_MAX);
  EXPECT_EQ(packet_size(packet), 0u);
  packet.append(2 * kBufferBytesMax + 1'024, '\0');  // identities without scheme and id
  EXPECT_FALSE(packet_size(packet));
}

TEST(QuorumMessageTest, MalformedPackets) {
  const auto kind = [](const Packet& packet) {
    Bytes bytes;
    encode(packet, &bytes);
    const auto message = decode_quorum_message(bytes);
    return message ? std::nullopt : std::optional(message.error().kind);
  };
  EXPECT_EQ(kind({.type = static_cast<PacketType>(20), .data = {}, .identities = {}}), ErrorKind::unsupported);
  EXPECT_EQ(kind({.type = PacketType::follower_info, .data = {}, .identities = {}}), ErrorKind::corrupt)
      << "the protocol before Zab 1.0";
  EXPECT_EQ(kind({.type = PacketType::request, .data = "short", .identities = {}}), ErrorKind::corrupt);
  EXPECT_EQ(kind({.type = PacketType::inform_and_activate, .data = "short", .identities = {}}), ErrorKind::corrupt);
  EXPECT_EQ(kind({.type = PacketType::ping, .data = Bytes(13, '\0'), .identities = {}}), ErrorKind::corrupt);
  EXPECT_EQ(kind({.type = PacketType::ack, .data = "more", .identities = {}}), ErrorKind::corrupt);
}

}  // namespace
}  // namespace conclave::wire::apache::quorum_message_test
