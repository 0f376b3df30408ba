#include "wire/peer/digest_messages.h"

#include "wire/peer/frame.h"

namespace conclave::wire::peer {

using DigestMessages = Vocabulary<env::Channel::digests, 1, DigestReport, StateWanted>;

static void put(Encoder& out, const DigestReport& report) {
  out.varint(report.marks.size());
  for (const DigestMark& mark : report.marks) {
    out.varint(mark.index.value);
    out.fixed(mark.digest);
  }
}
static void get(Decoder& in, DigestReport& report) {
  const uint64_t count = in.varint();
  if (count > DigestReport::kMarksMax) return in.fault();
  for (uint64_t i = 0; i < count; ++i) {
    const Index index(in.varint());
    if (i > 0 && index <= report.marks.back().index) return in.fault();
    report.marks.push_back({.index = index, .digest = in.fixed<uint64_t>()});
  }
}

static void put(Encoder& out, const StateWanted& wanted) {
  out.varint(wanted.at_least.value);
}
static void get(Decoder& in, StateWanted& wanted) {
  wanted.at_least = Index(in.varint());
}

Bytes encode(const DigestReport& message) {
  return DigestMessages::encode(message);
}
Bytes encode(const StateWanted& message) {
  return DigestMessages::encode(message);
}
Result<DigestMessage> decode_digest_message(BytesView frame) {
  return DigestMessages::decode(frame);
}

}  // namespace conclave::wire::peer
