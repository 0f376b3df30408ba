// Messages of process groups as bytes, and back (docs/internals/formats/group.md describes every byte). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "base/bytes.h"
#include "base/codec/codec.h"
#include "base/result.h"
#include "group/message.h"

namespace conclave::wire::group {

// A message with more items than this becomes several that mean the same: the receiver can begin earlier, and keeps
// less in memory for an item that it still needs.
inline constexpr size_t kPieceBytes = size_t{256} << 10;

// How much of a message is written.
struct Written {
  size_t items = 0;
  bool all = false;
};

// Appends the next piece of the message. REQUIRES: each item, and a Part, has at most kMessageMax bytes; each name and
// address at most kNameMax.
void put(Encoder& out, const conclave::group::Message& message, Written* written);

// Contents and Parts share `bytes`. Errors: corrupt: it is no whole message.
Result<conclave::group::Message> get(const std::shared_ptr<const Bytes>& bytes, size_t begin);

}  // namespace conclave::wire::group
