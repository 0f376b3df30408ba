#include "wire/apache/quorum_message.h"

#include <fmt/format.h>

#include "base/codec/frame.h"
#include "base/overloaded.h"

namespace conclave::wire::apache {
namespace {

constexpr Zxid kNoZxid{~uint64_t{0}};
constexpr int32_t kNoEpoch = -1;
constexpr size_t kRevalidationAnswerBytes = 9;

// Bytes that stand in the data of a packet without a length of their own.
struct Raw {
  BytesView bytes;
};

void put(Writer& out, const Raw& field) {
  out.out()->append(field.bytes);
}
// As many as the data holds, without a count.
void put(Writer& out, const std::vector<SessionTimeout>& sessions) {
  for (const auto& session : sessions) out.put(session);
}
template <class Field>
void put(Writer& out, const Field& field) {
  out.put(field);
}

// A packet up to its identities, with these fields as its data; without fields that is absent.
template <class... Fields>
void begin_packet(Bytes* out, PacketType type, Zxid zxid, const Fields&... fields) {
  Writer writer(out);
  writer.put(type);
  writer.put(zxid);
  if constexpr (sizeof...(Fields) == 0) {
    writer.put(int32_t{-1});
  } else {
    FrameWriter data(out);
    (put(writer, fields), ...);
    data.finish();
  }
}

template <class... Fields>
void packet(Bytes* out, PacketType type, Zxid zxid, const Fields&... fields) {
  begin_packet(out, type, zxid, fields...);
  put_identities({}, out);
}

int32_t epoch_number(const std::optional<Epoch>& epoch) {
  return epoch ? static_cast<int32_t>(epoch->value) : kNoEpoch;
}

BytesView take_rest(Reader& in) {
  const BytesView rest = in.rest();
  if (in.ok()) in = Reader({});
  return rest;
}

LearnerInfo learner_info(const Packet& packet, Reader& data) {
  LearnerInfo info{.observer = packet.type == PacketType::observer_info,
                   .accepted_epoch = packet.zxid.epoch(),
                   .server = data.get<int64_t>(),
                   .protocol = data.get<int32_t>()};
  if (data.rest().empty()) {
    info.config_version.reset();
  } else {
    info.config_version = data.get<int64_t>();
  }
  return info;
}

EpochProof epoch_proof(const Packet& packet, Reader& data) {
  EpochProof proof;
  if (packet.zxid != kNoZxid) proof.last_zxid = packet.zxid;
  if (const auto epoch = data.get<int32_t>(); epoch != kNoEpoch) {
    proof.current_epoch = Epoch(static_cast<uint32_t>(epoch));
  }
  return proof;
}

QuorumMessage ping(const Packet& packet, Reader& data) {
  if (!packet.data) return Ping{.last_proposed = packet.zxid};
  PingAnswer answer{.last_proposed = packet.zxid, .sessions = {}};
  answer.sessions.reserve(data.rest().size() / zookeeper::wire_size_min<SessionTimeout>());
  while (data.ok() && !data.rest().empty()) answer.sessions.push_back(data.get<SessionTimeout>());
  return answer;
}

QuorumMessage revalidation(Reader& data) {
  if (data.rest().size() != kRevalidationAnswerBytes) return Revalidation{.session = data.get<SessionTimeout>()};
  return RevalidationAnswer{.session = data.get<SessionId>(), .valid = data.get<bool>()};
}

ForwardedRequest request(Packet& packet, Reader& data) {
  return {.session = data.get<SessionId>(),
          .xid = data.get<int32_t>(),
          .op = data.get<OpCode>(),
          .body = take_rest(data),
          .identities = std::move(packet.identities)};
}

// Reads what the type says from `data`; nullopt: no such type.
std::optional<QuorumMessage> read(Packet& packet, Reader& data) {
  const Zxid zxid = packet.zxid;
  switch (packet.type) {
    case PacketType::request:
      return request(packet, data);
    case PacketType::proposal:
      return Proposal{.zxid = zxid, .transaction = take_rest(data)};
    case PacketType::ack:
      return Ack{.zxid = zxid};
    case PacketType::commit:
      return Commit{.zxid = zxid};
    case PacketType::ping:
      return ping(packet, data);
    case PacketType::revalidate:
      return revalidation(data);
    case PacketType::sync:
      return Sync{};
    case PacketType::inform:
      return Inform{.zxid = zxid, .transaction = take_rest(data)};
    case PacketType::commit_and_activate:
      return CommitAndActivate{.zxid = zxid, .leader = data.get<int64_t>()};
    case PacketType::new_leader:
      return NewLeader{.epoch = zxid.epoch(), .config = packet.data ? std::optional(take_rest(data)) : std::nullopt};
    case PacketType::follower_info:
    case PacketType::observer_info:
      return learner_info(packet, data);
    case PacketType::up_to_date:
      return UpToDate{};
    case PacketType::diff:
      return Diff{.last_committed = zxid};
    case PacketType::trunc:
      return Trunc{.last_kept = zxid};
    case PacketType::snap:
      return Snap{.last_contained = zxid};
    case PacketType::leader_info:
      return LeaderInfo{.epoch = zxid.epoch(), .protocol = data.get<int32_t>()};
    case PacketType::ack_epoch:
      return epoch_proof(packet, data);
    case PacketType::inform_and_activate:
      return InformAndActivate{.zxid = zxid, .leader = data.get<int64_t>(), .transaction = take_rest(data)};
  }
  return std::nullopt;
}

}  // namespace

void encode(const QuorumMessage& message, Bytes* out) {
  std::visit(Overloaded{
                 [&](const LearnerInfo& m) {
                   const auto type = m.observer ? PacketType::observer_info : PacketType::follower_info;
                   const Zxid zxid(m.accepted_epoch, 0);
                   if (m.config_version) return packet(out, type, zxid, m.server, m.protocol, *m.config_version);
                   packet(out, type, zxid, m.server, m.protocol);
                 },
                 [&](const LeaderInfo& m) { packet(out, PacketType::leader_info, Zxid(m.epoch, 0), m.protocol); },
                 [&](const EpochProof& m) {
                   packet(out, PacketType::ack_epoch, m.last_zxid.value_or(kNoZxid), epoch_number(m.current_epoch));
                 },
                 [&](const Diff& m) { packet(out, PacketType::diff, m.last_committed); },
                 [&](const Trunc& m) { packet(out, PacketType::trunc, m.last_kept); },
                 [&](const Snap& m) { packet(out, PacketType::snap, m.last_contained); },
                 [&](const NewLeader& m) {
                   if (!m.config) return packet(out, PacketType::new_leader, Zxid(m.epoch, 0));
                   packet(out, PacketType::new_leader, Zxid(m.epoch, 0), Raw{*m.config});
                 },
                 [&](const UpToDate&) { packet(out, PacketType::up_to_date, kNoZxid); },
                 [&](const Proposal& m) { packet(out, PacketType::proposal, m.zxid, Raw{m.transaction}); },
                 [&](const Ack& m) { packet(out, PacketType::ack, m.zxid); },
                 [&](const Commit& m) { packet(out, PacketType::commit, m.zxid); },
                 [&](const Inform& m) { packet(out, PacketType::inform, m.zxid, Raw{m.transaction}); },
                 [&](const CommitAndActivate& m) { packet(out, PacketType::commit_and_activate, m.zxid, m.leader); },
                 [&](const InformAndActivate& m) {
                   packet(out, PacketType::inform_and_activate, m.zxid, m.leader, Raw{m.transaction});
                 },
                 [&](const ForwardedRequest& m) {
                   begin_packet(out, PacketType::request, kNoZxid, m.session, m.xid, m.op, Raw{m.body});
                   put_identities(m.identities, out);
                 },
                 [&](const Sync&) { packet(out, PacketType::sync, Zxid()); },
                 [&](const Ping& m) { packet(out, PacketType::ping, m.last_proposed); },
                 [&](const PingAnswer& m) { packet(out, PacketType::ping, m.last_proposed, m.sessions); },
                 [&](const Revalidation& m) { packet(out, PacketType::revalidate, kNoZxid, m.session); },
                 [&](const RevalidationAnswer& m) { packet(out, PacketType::revalidate, kNoZxid, m.session, m.valid); },
             },
             message);
}

Result<QuorumMessage> decode_quorum_message(BytesView bytes) {
  auto packet = decode_packet(bytes);
  if (!packet) return std::unexpected(packet.error());
  Reader data(packet->data.value_or(BytesView()));
  auto message = read(*packet, data);
  if (!message) {
    return fail(ErrorKind::unsupported,
                fmt::format("a ZooKeeper quorum packet has the unknown type {}", static_cast<int32_t>(packet->type)));
  }
  if (!data.done()) {
    return fail(ErrorKind::corrupt,
                fmt::format("a ZooKeeper quorum packet of type {} has malformed data", to_string(packet->type)));
  }
  return *std::move(message);
}

}  // namespace conclave::wire::apache
