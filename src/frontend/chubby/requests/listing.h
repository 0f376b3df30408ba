// An answer that is made in parts, so that a directory with a million names does not block the loop. Pure.
//
// Each part is a valid message. Protobuf reads their concatenation as one message again, so the client gets one frame
// like any other.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "base/work/budget.h"
#include "wire/chubby/message.h"

namespace conclave::frontend::chubby {

namespace wire = conclave::wire::chubby;

class Listing {
 public:
  static constexpr size_t kEntriesOfPart = 1000;  // a list of so many shows one moment
  // Adds about the next kEntriesOfPart entries to the reply, and returns whether they were the last. It keeps its own
  // position, so a copy that was never called begins again.
  using Source = std::function<bool(wire::Reply& part, Budget& budget)>;

  // `call`: the number of the call that is answered.
  Listing(uint64_t call, Source source) : call_(call), source_(std::move(source)) {}

  // Makes the next part; true: it was the last.
  bool go_on(Budget& budget);
  // The frame, in pieces. REQUIRES: every part is made.
  std::vector<Bytes> take();

 private:
  uint64_t call_;
  Source source_;
  std::vector<Bytes> pieces_;
};

}  // namespace conclave::frontend::chubby
