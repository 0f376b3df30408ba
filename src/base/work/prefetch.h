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
  const size_t size = std::min(memory.size(), kBytesMax);
  for (size_t at = 0; at < size; at += kCacheLineBytes) __builtin_prefetch(memory.data() + at);
  __builtin_prefetch(memory.data() + size);
  asm volatile("");  // g++ deletes calls of a function that does nothing but prefetch
}

template <class T>
BytesView memory_of(const T& object) {
  return {reinterpret_cast<const char*>(&object), sizeof(T)};
}

}  // namespace conclave
