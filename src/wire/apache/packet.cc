#include "wire/apache/packet.h"

#include <fmt/format.h>

#include "wire/apache/piece.h"

namespace conclave::wire::apache {

std::string_view to_string(PacketType type) {
  switch (type) {
    case PacketType::request:
      return "REQUEST";
    case PacketType::proposal:
      return "PROPOSAL";
    case PacketType::ack:
      return "ACK";
    case PacketType::commit:
      return "COMMIT";
    case PacketType::ping:
      return "PING";
    case PacketType::revalidate:
      return "REVALIDATE";
    case PacketType::sync:
      return "SYNC";
    case PacketType::inform:
      return "INFORM";
    case PacketType::commit_and_activate:
      return "COMMITANDACTIVATE";
    case PacketType::new_leader:
      return "NEWLEADER";
    case PacketType::follower_info:
      return "FOLLOWERINFO";
    case PacketType::up_to_date:
      return "UPTODATE";
    case PacketType::diff:
      return "DIFF";
    case PacketType::trunc:
      return "TRUNC";
    case PacketType::snap:
      return "SNAP";
    case PacketType::observer_info:
      return "OBSERVERINFO";
    case PacketType::leader_info:
      return "LEADERINFO";
    case PacketType::ack_epoch:
      return "ACKEPOCH";
    case PacketType::inform_and_activate:
      return "INFORMANDACTIVATE";
  }
  return "unknown";
}

void encode(const Packet& packet, Bytes* out) {
  Writer writer(out);
  writer.put(packet.type);
  writer.put(packet.zxid);
  writer.put(packet.data);
  put_identities(packet.identities, out);
}

void put_identities(const std::optional<std::vector<Id>>& identities, Bytes* out) {
  Writer writer(out);
  if (identities) {
    writer.put(*identities);
  } else {
    writer.put(int32_t{-1});
  }
}

Result<size_t> packet_size(BytesView in, size_t buffer_bytes_max) {
  Piece piece(in, buffer_bytes_max);
  piece.fixed(sizeof(PacketType) + sizeof(Zxid));
  piece.buffer();
  piece.list([&] {
    piece.buffer();
    piece.buffer();
  });
  return piece.size("a packet");
}

Result<Packet> decode_packet(BytesView bytes) {
  Reader in(bytes);
  Packet packet{.type = in.get<PacketType>(),
                .zxid = in.get<Zxid>(),
                .data = in.get<std::optional<BytesView>>(),
                .identities = {}};
  if (!in.rest().starts_with("\xff\xff\xff\xff")) {
    in.get(&packet.identities.emplace());
  } else {
    in.get<int32_t>();
  }
  if (!in.done()) {
    return fail(ErrorKind::corrupt,
                fmt::format("a ZooKeeper quorum packet of type {} is malformed", static_cast<int32_t>(packet.type)));
  }
  return packet;
}

}  // namespace conclave::wire::apache
