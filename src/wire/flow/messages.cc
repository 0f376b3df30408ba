#include "wire/flow/messages.h"

#include <string>
#include <utility>

#include "base/codec/codec.h"
#include "flow/record.h"

namespace conclave::wire::flow {
namespace {

using namespace conclave::flow;

constexpr uint8_t kVersion = 1;

// --- each message; its type is its place in PeerMessage

void put(Encoder& out, const Hello& message) {
  out.u8(kVersion);
  out.bytes(message.from);
  out.bytes(message.to);
  out.varint(message.life);
  out.varint(message.era);
  out.varint(message.round);
  out.varint(message.received);
  out.varint(message.acknowledged);
  out.varint(message.forgotten);
  out.boolean(message.is_full);
}
void get(Decoder& in, Hello& message) {
  in.u8();  // the version, which decode() has looked at
  message.from = in.string();
  message.to = in.string();
  message.life = in.varint();
  const uint64_t era = in.varint();
  message.era = static_cast<uint32_t>(era);
  message.round = in.varint();
  message.received = in.varint();
  message.acknowledged = in.varint();
  message.forgotten = in.varint();
  message.is_full = in.boolean();
  const bool has_names = is_name(message.from) && is_name(message.to);
  if (!has_names || message.era != era || message.acknowledged > message.received) in.fault();
}

void put(Encoder& out, const Data& message) {
  out.varint(message.number);
  out.varint(message.round);
  out.raw(message.bytes.view());
}
void get(Decoder& in, Data& message) {
  message.number = in.varint();
  message.round = in.varint();
  message.bytes = Blob(Bytes(in.raw(in.rest().size())));
  if (message.number == 0 || message.bytes.size() > kMessageBytesMax) in.fault();
}

void put(Encoder& out, const Acknowledged& message) {
  out.varint(message.number);
  out.varint(message.round);
}
void get(Decoder& in, Acknowledged& message) {
  message.number = in.varint();
  message.round = in.varint();
}

void put(Encoder& out, const Full& message) {
  out.boolean(message.is_full);
}
void get(Decoder& in, Full& message) {
  message.is_full = in.boolean();
}

// Reads the message whose place in PeerMessage is `type`.
template <size_t... types>
bool read(Decoder& in, size_t type, PeerMessage& message, std::index_sequence<types...>) {
  return ((type == types && (get(in, message.emplace<types>()), true)) || ...);
}

}  // namespace

void encode(const PeerMessage& message, Bytes* out) {
  Encoder encoder(out);
  encoder.u8(static_cast<uint8_t>(message.index()));
  std::visit([&](const auto& one) { put(encoder, one); }, message);
}

Result<PeerMessage> decode(BytesView bytes) {
  Decoder in(bytes);
  const uint8_t type = in.u8();
  if (type == 0 && !in.rest().empty() && in.rest().front() != kVersion) {
    return fail(ErrorKind::unsupported, "a process of the flow uses protocol version " +
                                            std::to_string(static_cast<uint8_t>(in.rest().front())) + ", not " +
                                            std::to_string(kVersion));
  }
  PeerMessage message;
  if (!in.ok() || !read(in, type, message, std::make_index_sequence<std::variant_size_v<PeerMessage>>()) ||
      !in.done()) {
    return fail(ErrorKind::corrupt, "malformed message of type " + std::to_string(type) + " in a flow");
  }
  return message;
}

}  // namespace conclave::wire::flow
