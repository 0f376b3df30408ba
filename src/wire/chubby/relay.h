// The messages between a proxy and the master (relay.proto), and their limits. Pure.
#pragma once

#include <string_view>

#include "wire/chubby/message.h"
#include "wire/chubby/relay.pb.h"

namespace conclave::wire::chubby {

// A proxy's Hello has one credential, of this scheme, whose secret is the version of relay.proto. So a replica of an
// earlier release still names the master, and a master of an earlier release refuses it and opens no session.
inline constexpr std::string_view kProxyScheme = "proxy";
inline constexpr std::string_view kRelayVersion = "1";

inline constexpr size_t kEnvelopeBytesMax = 64;  // that Relayed adds to a message
inline constexpr size_t kProxyFrameBytesMax = kClientFrameBytesMax + kEnvelopeBytesMax;
inline constexpr size_t kRenewClientsMax = 50'000;  // in one Renew, so that it fits into a frame

inline Bytes frame_of(const google::protobuf::MessageLite& message) {
  Bytes frame;
  put_frame(message, &frame);
  return frame;
}

// Errors: invalid_argument, for bytes that are no message of this kind or a message that says nothing.
Result<FromProxy> decode_from_proxy(BytesView in);
Result<FromMaster> decode_from_master(BytesView in);

}  // namespace conclave::wire::chubby
