// The limits of one HTTP/2 connection.
#pragma once

#include <cstddef>
#include <cstdint>

#include "wire/etcd/status.h"

namespace conclave::http2 {

struct Limits {
  uint32_t calls_max = 20'000;          // the server takes no more either
  size_t partial_bytes_max = 64 << 20;  // of requests that have arrived in part
  size_t congested_bytes = 1 << 20;     // unsent to one side, above which that side gets no more
  size_t pause_bytes = 2 << 20;         // of a call's responses that wait, above which the server holds it back
  wire::etcd::RequestSizes request_sizes = {};
};

}  // namespace conclave::http2
