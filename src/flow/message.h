// The messages between two processes of a flow, on one stream that keeps their order. When it breaks, what is missing
// is sent again on the next one. docs/internals/formats/flow.md has their bytes.
#pragma once

#include <cstdint>
#include <variant>

#include "flow/state.h"

namespace conclave::flow {

// The first on each connection, in both directions, and again when its sender has gone back to a checkpoint.
struct Hello {
  Name from;
  Name to;            // so that whoever has another one's former address refuses
  uint64_t life = 0;  // the generation of the lock on the name `from` (L5)
  uint32_t era = 0;
  uint64_t round = 0;
  uint64_t received = 0;      // of yours: go on behind it
  uint64_t acknowledged = 0;  // of these: you may forget them
  uint64_t forgotten = 0;     // of mine: I do not have these any more, since you acknowledged them
  bool is_full = false;       // as Full
  friend bool operator==(const Hello&, const Hello&) = default;
};

// `round`, here and below, is the last one in which its sender took a checkpoint. Who reads a higher one than its own
// takes that checkpoint first (L3).
struct Data {
  uint64_t number = 0;
  uint64_t round = 0;
  Blob bytes;
  friend bool operator==(const Data&, const Data&) = default;
};

// I shall never ask for what came up to this number again.
struct Acknowledged {
  uint64_t number = 0;
  uint64_t round = 0;
  friend bool operator==(const Acknowledged&, const Acknowledged&) = default;
};

// I keep more that is not acknowledged than I should: nobody may let anything new into the flow.
struct Full {
  bool is_full = false;
  friend bool operator==(const Full&, const Full&) = default;
};

using PeerMessage = std::variant<Hello, Data, Acknowledged, Full>;

}  // namespace conclave::flow
