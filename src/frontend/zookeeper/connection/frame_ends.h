// Finds the ends of frames in the output to a client, however it is split. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/bytes.h"

namespace conclave::frontend::zookeeper {

class FrameEnds {
 public:
  // How many of `bytes`, which follow those before, belong to one frame. REQUIRES: not empty.
  size_t next(BytesView bytes) {
    size_t taken = 0;
    for (; length_bytes_ < kLengthBytes && taken < bytes.size(); ++length_bytes_) {
      left_ = left_ << 8 | static_cast<uint8_t>(bytes[taken++]);
    }
    if (length_bytes_ < kLengthBytes) return taken;
    const size_t body = std::min<size_t>(left_, bytes.size() - taken);
    left_ -= static_cast<uint32_t>(body);
    if (left_ == 0) length_bytes_ = 0;
    return taken + body;
  }

 private:
  static constexpr int kLengthBytes = 4;

  int length_bytes_ = 0;  // that were seen
  uint32_t left_ = 0;     // of the frame's body, once its length is known
};

}  // namespace conclave::frontend::zookeeper
