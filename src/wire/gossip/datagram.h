// The messages of a gossiping group as datagrams, and back (docs/internals/formats/gossip.md describes every byte).
// Pure.
#pragma once

#include <cstdint>

#include "base/bytes.h"
#include "base/result.h"
#include "gossip/message.h"

namespace conclave::wire::gossip {

// The longest that there is. It leaves room below the 1,200 bytes of a datagram for what seals it.
constexpr size_t kHeadBytes = 18;
constexpr size_t kBytesMax = kHeadBytes + conclave::gossip::kMessageBytesMax;

// `group`: a number that all members have in common, so that two groups never become one by a wrong address.
Bytes encode(uint64_t group, conclave::gossip::MemberId from, const conclave::gossip::Message& message);

// The packet has no address yet. Errors: unsupported (version), invalid_argument (another group), corrupt (anything
// else that is not a whole message).
Result<conclave::gossip::Packet> decode(uint64_t group, BytesView datagram);

}  // namespace conclave::wire::gossip
