#include "wire/peer/tunnel_messages.h"

#include "wire/peer/frame.h"

namespace conclave::wire::peer {

using TunnelMessages = Vocabulary<env::Channel::locks, 1, TunnelOpen, TunnelData, TunnelClose>;

static void put(Encoder& out, const TunnelOpen& open) {
  out.fixed(open.tunnel);
  out.bytes(open.host);
  out.fixed(open.port);
  out.boolean(open.encrypted);
  out.bytes(open.subject);
}
static void get(Decoder& in, TunnelOpen& open) {
  open.tunnel = in.fixed<uint64_t>();
  open.host = in.string();
  open.port = in.fixed<uint16_t>();
  open.encrypted = in.boolean();
  open.subject = in.string();
}

static void put(Encoder& out, const TunnelData& data) {
  out.fixed(data.tunnel);
  out.varint(data.offset);
  out.varint(data.taken);
  out.bytes(data.bytes);
}
static void get(Decoder& in, TunnelData& data) {
  data.tunnel = in.fixed<uint64_t>();
  data.offset = in.varint();
  data.taken = in.varint();
  data.bytes = in.bytes();
}

static void put(Encoder& out, const TunnelClose& close) {
  out.fixed(close.tunnel);
}
static void get(Decoder& in, TunnelClose& close) {
  close.tunnel = in.fixed<uint64_t>();
}

Bytes encode(const TunnelOpen& message) {
  return TunnelMessages::encode(message);
}
Bytes encode(const TunnelData& message) {
  return TunnelMessages::encode(message, message.bytes.size() + 48);
}
Bytes encode(const TunnelClose& message) {
  return TunnelMessages::encode(message);
}
Result<TunnelMessage> decode_tunnel_message(BytesView frame) {
  return TunnelMessages::decode(frame);
}

}  // namespace conclave::wire::peer
