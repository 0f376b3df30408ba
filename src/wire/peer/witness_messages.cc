#include "wire/peer/witness_messages.h"

#include "wire/peer/frame.h"

namespace conclave::wire::peer {

using WitnessMessages = Vocabulary<env::Channel::witnesses, 1, CommittedOnDisk, LogStart, LogTooShort>;

static void put(Encoder& out, const CommittedOnDisk& message) {
  out.varint(message.index.value);
}
static void get(Decoder& in, CommittedOnDisk& message) {
  message.index = Index(in.varint());
}

static void put(Encoder& out, const LogStart& start) {
  out.varint(start.index.value);
  put_ballot(out, start.ballot);
  out.bytes(start.membership);
}
static void get(Decoder& in, LogStart& start) {
  start.index = Index(in.varint());
  start.ballot = get_ballot(in);
  start.membership = in.string();
}

static void put(Encoder& out, const LogTooShort& message) {
  out.varint(message.index.value);
}
static void get(Decoder& in, LogTooShort& message) {
  message.index = Index(in.varint());
}

Bytes encode(const CommittedOnDisk& message) {
  return WitnessMessages::encode(message);
}
Bytes encode(const LogStart& message) {
  return WitnessMessages::encode(message);
}
Bytes encode(const LogTooShort& message) {
  return WitnessMessages::encode(message);
}
Result<WitnessMessage> decode_witness_message(BytesView frame) {
  return WitnessMessages::decode(frame);
}

}  // namespace conclave::wire::peer
