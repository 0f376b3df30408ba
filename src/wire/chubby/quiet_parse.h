// Parses a message from the network. A peer that sends nonsense must not be able to fill our standard error.
#pragma once

#include <google/protobuf/message_lite.h>

#include "base/bytes.h"

namespace conclave::wire::chubby {

inline bool parse_quietly(BytesView bytes, google::protobuf::MessageLite* message) {
#if defined(GOOGLE_PROTOBUF_VERSION) && GOOGLE_PROTOBUF_VERSION < 4022000
  const google::protobuf::LogSilencer quiet;  // later releases log through Abseil, which has no such switch
#endif
  return message->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

}  // namespace conclave::wire::chubby
