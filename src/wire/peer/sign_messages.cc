#include "wire/peer/sign_messages.h"

#include "wire/peer/frame.h"

namespace conclave::wire::peer {

using SignMessages = Vocabulary<env::Channel::signs, 2, Touches, TouchesHeard, TouchesPartlyHeard, Renewals, Renewed>;

// All messages but one consist of a number and a list.
template <class Message>
concept NumberedList = std::is_same_v<Message, Touches> || std::is_same_v<Message, TouchesPartlyHeard> ||
                       std::is_same_v<Message, Renewals> || std::is_same_v<Message, Renewed>;

static int64_t wire_value(SessionId session) {
  return session.value;
}
static int64_t wire_value(int64_t number) {
  return number;
}

static void put(Encoder& out, const NumberedList auto& message) {
  const auto& [number, items] = message;
  out.fixed(number);
  out.varint(items.size());
  for (const auto item : items) out.fixed(wire_value(item));
}
static void get(Decoder& in, NumberedList auto& message) {
  auto& [number, items] = message;
  number = in.fixed<uint64_t>();
  const size_t count = in.count(8);
  items.reserve(count);
  for (size_t i = 0; i < count && in.ok(); ++i) items.emplace_back(in.fixed<int64_t>());
}

static void put(Encoder& out, const TouchesHeard& heard) {
  out.fixed(heard.number);
}
static void get(Decoder& in, TouchesHeard& heard) {
  heard.number = in.fixed<uint64_t>();
}

Bytes encode(const SignMessage& message) {
  return std::visit([](const auto& one) { return SignMessages::encode(one); }, message);
}
Result<SignMessage> decode_sign_message(BytesView frame) {
  return SignMessages::decode(frame);
}

}  // namespace conclave::wire::peer
