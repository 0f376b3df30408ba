// Adler-32, the checksum of Apache's snapshots and logs. Pure.
#pragma once

#include <cstdint>
#include <zlib.h>

#include "base/bytes.h"

namespace conclave::wire::apache {

inline constexpr uint32_t kAdlerOfNothing = 1;

// `before`: the checksum of what stands before `bytes`.
inline uint32_t adler_32(BytesView bytes, uint32_t before = kAdlerOfNothing) {
  if (bytes.empty()) return before;  // zlib restarts the checksum when it gets a null pointer.
  return static_cast<uint32_t>(adler32_z(before, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

}  // namespace conclave::wire::apache
