// What clients of the etcd v3 API have shown to the checker. Plain data.
#pragma once

#include <cstdint>

namespace conclave::sim {

struct KeyFigures {
  uint64_t answers = 0;
  uint64_t events = 0;
  uint64_t progress = 0;   // messages
  uint64_t resumed = 0;    // watches, on another connection
  uint64_t compacted = 0;  // watches that were canceled for that
};

}  // namespace conclave::sim
