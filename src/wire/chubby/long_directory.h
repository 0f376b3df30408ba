// Reads the reply to ReadDirectory one entry at a time. As protobuf objects, all entries would take four times the
// memory of their encoding. Pure.
#pragma once

#include <cstddef>
#include <functional>

#include "wire/chubby/message.h"

namespace conclave::wire::chubby {

// It points into the frame from which it was decoded.
class LongDirectory {
 public:
  size_t size() const { return size_; }
  void for_each(const std::function<void(const Directory::Entry&)>& visit) const;

 private:
  friend Result<ServerMessage> decode_lazily(BytesView in, LongDirectory* directory);

  BytesView encoded_;
  size_t size_ = 0;
};

// Like decode_server_message(in), but the entries of a long directory are left in `*directory`.
Result<ServerMessage> decode_lazily(BytesView in, LongDirectory* directory);

}  // namespace conclave::wire::chubby
