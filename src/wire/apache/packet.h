// The packets between a leader and its learners (port 2888), as they are in the stream: a type, a zxid, data whose
// format depends on the type, and the identities of a client. A packet has no length prefix. Pure. quorum_message.h has
// their meaning.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "wire/apache/records.h"

namespace conclave::wire::apache {

enum class PacketType : int32_t {
  request = 1,
  proposal = 2,
  ack = 3,
  commit = 4,
  ping = 5,
  revalidate = 6,
  sync = 7,
  inform = 8,
  commit_and_activate = 9,
  new_leader = 10,
  follower_info = 11,
  up_to_date = 12,
  diff = 13,
  trunc = 14,
  snap = 15,
  observer_info = 16,
  leader_info = 17,
  ack_epoch = 18,
  inform_and_activate = 19,
};
// Apache's name, "FOLLOWERINFO" for instance; "unknown" for any other number.
std::string_view to_string(PacketType type);

struct Packet {
  PacketType type = PacketType::request;
  Zxid zxid;
  std::optional<BytesView> data;
  std::optional<std::vector<Id>> identities;
  friend bool operator==(const Packet&, const Packet&) = default;
};

void encode(const Packet& packet, Bytes* out);
// The last field alone.
void put_identities(const std::optional<std::vector<Id>>& identities, Bytes* out);
// Bytes of the packet that `in` begins with, 0 if more must come. Errors: corrupt, as soon as a length is past the
// limit.
Result<size_t> packet_size(BytesView in, size_t buffer_bytes_max = kBufferBytesMax);
// `bytes`: all of one packet. Errors: corrupt.
Result<Packet> decode_packet(BytesView bytes);

}  // namespace conclave::wire::apache
