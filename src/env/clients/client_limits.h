// The most that the clients of one front end may hold together. They get less while others need the memory.
#pragma once

#include <cstddef>

#include "base/time.h"

namespace conclave::env {

struct ClientLimits {
  size_t request_bytes_max = 64 << 20;            // of requests that are partial or in flight
  size_t unsent_bytes_max = size_t{1} << 30;      // of responses that are not read, and partial requests
  Duration stall_timeout = Duration::seconds(3);  // for a client to read or send something, while memory is short
};

}  // namespace conclave::env
