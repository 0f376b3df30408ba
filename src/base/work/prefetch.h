// Asks the processor to load memory that is needed soon. A cache miss costs as much as hundreds of instructions, but
// many misses can overlap. Prefetching never faults, so the memory need not be valid.
#pragma once

#include <algorithm>
#include <cstddef>

#include "base/bytes.h"

namespace conclave {

inline constexpr size_t kCacheLineBytes = 64;

// Only the start of a long range is loaded, because the processor detects a longer sequential read by itself.
inline void prefetch(BytesView memory) {
  constexpr size_t kBytesMax = 1280;
  const char* at = memory.data();
  const char* const end = at + std::min(memory.size(), kBytesMax);
  for (auto groups = static_cast<size_t>(end - at) / (8 * kCacheLineBytes); groups > 0; --groups) {
#pragma GCC unroll 8
    for (int line = 0; line < 8; ++line, at += kCacheLineBytes) __builtin_prefetch(at);
  }
  for (ptrdiff_t offset = 0; offset < end - at; offset += ptrdiff_t{kCacheLineBytes}) __builtin_prefetch(at + offset);
  __builtin_prefetch(end);
  asm volatile("");  // g++ deletes calls of a function that does nothing but prefetch
}

template <class T>
BytesView memory_of(const T& object) {
  return {reinterpret_cast<const char*>(&object), sizeof(T)};
}

}  // namespace conclave
