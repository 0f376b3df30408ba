// The limits of the lock service's tables within the memory account (docs/operate/limits.md). Handles, waiters and
// cached names count as watches, and undelivered events as responses. Pure.
#pragma once

#include <cstddef>
#include <fmt/format.h>
#include <string>

#include "env/memory.h"

namespace conclave::frontend::chubby {

// Caching only saves requests, so it stops first. A session or proxy with many names leaves room for the others.
inline bool has_room_to_cache(const env::Memory& memory, size_t names_of_session) {
  constexpr size_t kManyNames = 100;
  return memory.used(env::Use::watches) < memory.buffers_max() / (names_of_session < kManyNames ? 6 : 8);
}

// Watches stop at a third. A session with many handles stops below that and any other above it, so that a client that
// leaks handles or watches does not lock out the ordinary clients of the lock service. Waiting for a lock has the same
// limit.
inline bool has_room_for_handle(const env::Memory& memory, size_t handles_of_session) {
  constexpr size_t kManyHandles = 100;
  const size_t twelfths = handles_of_session < kManyHandles ? 5 : 3;
  return memory.used(env::Use::watches) < memory.buffers_max() / 12 * twelfths;
}

inline std::string no_room_for_handles(size_t handles_of_session) {
  return fmt::format(
      "no room for another handle: the master's memory limit for handles and watches has been reached (this session "
      "has {} handles open)",
      handles_of_session);
}

// Beyond this limit, events are dropped and their clients are told to read again.
inline bool has_room_for_event(const env::Memory& memory, size_t queued_bytes) {
  return queued_bytes < memory.buffers_max() / 16;
}

}  // namespace conclave::frontend::chubby
