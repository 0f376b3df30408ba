// Replaces very long header values in a client's input, before libnghttp2 reads it. Pure.
//
// The library closes the connection, with all its calls, if one value exceeds 64 KiB, and that limit is not
// configurable. No header that the server uses is nearly as long. Only header blocks that span several frames are
// rewritten. A block that is malformed or too large passes unchanged, so that the library reports the error.
#pragma once

#include <cstddef>
#include <functional>
#include <nghttp2/nghttp2.h>

#include "base/bytes.h"

namespace conclave::http2 {

class HeaderFilter {
 public:
  static constexpr size_t kBlockFramesMax = 64;  // A frame has up to 16 KiB.

  // Takes the input from the connection preface on, and calls `pass` with the output.
  void feed(BytesView bytes, const std::function<void(BytesView)>& pass);
  size_t pending_bytes() const { return pending_.size(); }

 private:
  size_t unchanged_ = NGHTTP2_CLIENT_MAGIC_LEN;  // So many of the next bytes pass without inspection.
  Bytes pending_;                                // This is an incomplete frame header or header block.
};

}  // namespace conclave::http2
