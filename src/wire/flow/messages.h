// What processes of a flow tell each other, as bytes, and back. Each message is one frame of a stream
// (base/codec/frame.h). docs/internals/formats/flow.md describes every byte. Pure.
#pragma once

#include "base/bytes.h"
#include "base/result.h"
#include "flow/message.h"

namespace conclave::wire::flow {

// The longest that there is, without the length of its frame.
constexpr size_t kBytesMax = conclave::flow::kMessageBytesMax + 32;

// Appends it to `out`.
void encode(const conclave::flow::PeerMessage& message, Bytes* out);
// Errors: unsupported (version), corrupt (anything else that is not a whole message).
Result<conclave::flow::PeerMessage> decode(BytesView bytes);

}  // namespace conclave::wire::flow
