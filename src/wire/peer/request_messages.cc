#include "wire/peer/request_messages.h"

#include "wire/peer/frame.h"

namespace conclave::wire::peer {

using RequestMessages = Vocabulary<env::Channel::requests, 2, Forward, Answers>;

static void put(Encoder& out, const Forward& forward) {
  out.varint(forward.epoch.value);
  out.fixed(forward.incarnation);
  out.varint(forward.first_sequence);
  out.varint(forward.answered_below);
  out.varint(forward.items.size());
  for (const Forward::Item& item : forward.items) {
    out.u8(static_cast<uint8_t>(item.kind));
    out.varint(item.number);
    out.bytes(item.body);
  }
}
static Epoch get_epoch(Decoder& in) {
  const uint64_t epoch = in.varint();
  if (epoch > UINT32_MAX) in.fault();
  return Epoch(static_cast<uint32_t>(epoch));
}
static void get(FrameDecoder& in, Forward& forward) {
  forward.epoch = get_epoch(in);
  forward.incarnation = in.fixed<uint64_t>();
  forward.first_sequence = in.varint();
  forward.answered_below = in.varint();
  const size_t count = in.count(3);
  forward.items.reserve(count);
  for (size_t i = 0; i < count && in.ok(); ++i) {
    Forward::Item item;
    const uint8_t kind = in.u8();
    if (kind > static_cast<uint8_t>(ForwardKind::sync)) return in.fault();
    item.kind = static_cast<ForwardKind>(kind);
    item.number = in.varint();
    item.body = in.bytes();
    forward.items.push_back(item);
  }
}

static void put(Encoder& out, const Answers& answers) {
  out.varint(answers.epoch.value);
  out.fixed(answers.incarnation);
  out.varint(answers.items.size());
  for (const Answers::Item& item : answers.items) {
    out.varint(item.number);
    out.bytes(item.outcome);
    out.varint(item.after_zxid.value);
    out.varint(item.after_index.value);
  }
}
static void get(Decoder& in, Answers& answers) {
  answers.epoch = get_epoch(in);
  answers.incarnation = in.fixed<uint64_t>();
  const size_t count = in.count(4);
  answers.items.reserve(count);
  for (size_t i = 0; i < count && in.ok(); ++i) {
    Answers::Item item;
    item.number = in.varint();
    item.outcome = in.string();
    item.after_zxid = Zxid(in.varint());
    item.after_index = Index(in.varint());
    answers.items.push_back(std::move(item));
  }
}

Bytes encode(const Forward& message) {
  size_t size = 64;
  for (const Forward::Item& item : message.items) size += 16 + item.body.size();
  return RequestMessages::encode(message, size);
}
Bytes encode(const Answers& message) {
  return RequestMessages::encode(message);
}
Result<RequestMessage> decode_request_message(BytesView frame) {
  return RequestMessages::decode(frame);
}

}  // namespace conclave::wire::peer
