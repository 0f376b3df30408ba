// A turn of the event loop that took long. The replica answered neither clients nor peers meanwhile.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/time.h"

namespace conclave::server {

struct Stall {
  int64_t at_ms = 0;  // its end, since 1970
  Duration time;
  Duration cpu;          // much less than `time` if the process was waiting for a CPU, for memory or for a disk
  std::string_view job;  // a literal: what most of the time went to
};

}  // namespace conclave::server
