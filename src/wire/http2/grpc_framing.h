// What gRPC adds to HTTP/2: messages with a prefix of five bytes, and the text of a status in a header. Pure.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "wire/etcd/status.h"
#include "wire/http2/inflater.h"

namespace conclave::http2 {

namespace api = wire::etcd;

// A flag for compression, and the length as 32 bits, big-endian.
inline constexpr size_t kPrefixBytes = 5;

// `left` more bytes of the message are appended later.
void append_message(BytesView message, Bytes* out, size_t left = 0);

// The value of the header grpc-message.
std::string percent_encoded(std::string_view text);

// Cuts the data of one call into messages. Memory follows the bytes that arrived, not the length that was announced.
class MessageReader {
 public:
  // A message is valid during the call of `on_message`. Returns how the call must end if a message is longer than
  // `bytes_max` or cannot be decompressed; no more may be fed then. `inflater` is null unless the call uses gzip.
  api::Status feed(BytesView bytes, size_t bytes_max, const std::function<void(BytesView)>& on_message,
                   Inflater* inflater = nullptr);
  // Of a message that has arrived in part.
  size_t pending_bytes() const { return pending_.size(); }

 private:
  Bytes pending_;
};

}  // namespace conclave::http2
