// A tunnel carries the connection of one lock service client between the replica that has accepted it and the master.
// These messages are sent only to peers with env::kForwardsLocks.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "base/bytes.h"
#include "base/result.h"

namespace conclave::wire::peer {

// The replica that opens a tunnel gives it an even number, and the master uses the next one for its messages.
struct TunnelOpen {
  static constexpr uint8_t kType = 160;
  uint64_t tunnel = 0;
  std::string host;  // of the client
  uint16_t port = 0;
  bool encrypted = false;
  std::string subject;  // of its certificate
};

struct TunnelData {
  static constexpr uint8_t kType = 161;
  uint64_t tunnel = 0;
  uint64_t offset = 0;  // of these bytes in the sender's stream, which reveals a dropped frame
  uint64_t taken = 0;   // The sender has processed so many bytes of the other direction.
  Bytes bytes;
};

struct TunnelClose {
  static constexpr uint8_t kType = 162;
  uint64_t tunnel = 0;
};

using TunnelMessage = std::variant<TunnelOpen, TunnelData, TunnelClose>;

Bytes encode(const TunnelOpen& message);
Bytes encode(const TunnelData& message);
Bytes encode(const TunnelClose& message);
// Errors: unsupported (version), corrupt (anything else that is not a whole message of the channel).
Result<TunnelMessage> decode_tunnel_message(BytesView frame);

}  // namespace conclave::wire::peer
