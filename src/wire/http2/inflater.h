// Decompresses the gzip messages of one connection. Pure.
#pragma once

#include <cstddef>
#include <expected>

#include "base/bytes.h"
#include "wire/etcd/status.h"

namespace conclave::http2 {

class Inflater {
 public:
  // gzip can expand its input a thousandfold, so the size of a read does not limit its work and memory. Once a read has
  // produced this many bytes, its remaining compressed messages are refused.
  static constexpr size_t kBytesPerRead = 8 << 20;

  void begin_read() { produced_ = 0; }
  // Stops as soon as the message exceeds `bytes_max`. An error is the status with which the call must end.
  std::expected<Bytes, wire::etcd::Status> decompress(BytesView message, size_t bytes_max);

 private:
  size_t produced_ = 0;
};

}  // namespace conclave::http2
