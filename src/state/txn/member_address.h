// The addresses of a member of the cell. They follow the membership in the log (ADR 15), and are in the request for a
// membership change. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/codec/codec.h"
#include "base/codec/front_ends.h"

namespace conclave::state {

using conclave::HostPort;

struct MemberAddress {
  // What ZooKeeper's configuration says of a server.
  std::vector<HostPort> peers;     // by its peers; several name the same replica, the first one is used
  uint16_t election_port = 0;      // shown again, not used
  std::optional<HostPort> client;  // by its clients; an empty host: every interface
  // What the member itself says.
  FrontEnds front_ends;
  friend bool operator==(const MemberAddress&, const MemberAddress&) = default;
};

// Adds those that it does not name yet. A member without an address for its peers has room for the lock service alone.
void add_front_ends(const FrontEnds& more, MemberAddress* address);

// The lock service has its place. Other front ends are carried as peer addresses with the port 0, which earlier
// releases pass on and do not use (docs/internals/formats/transaction.md).
void put(Encoder& out, const MemberAddress& address);
// Invalid bytes put the decoder into its error state.
void get(Decoder& in, MemberAddress* address);

}  // namespace conclave::state
