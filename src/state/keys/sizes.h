// The sizes that the memory limit applies to. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

namespace conclave::keys {

// A cell uses `plain` until it has data format 4, because an earlier release must be able to hold its data.
enum class Measure : uint8_t {
  plain,   // the memory that the values would take without compression
  packed,  // the memory that they really take
};

struct Sizes {
  uint64_t total = 0;
  uint64_t history = 0;      // what a compaction of everything would free
  uint64_t overwritten = 0;  // the same without deleted keys
};

// What a request may still add, where the whole state may take `bytes_max`: the history gets at most half of that
// (without deleted keys), so that a burst of writes here leaves room for the tree. `proposed`: what is not applied yet
// will add.
inline uint64_t room_in(const Sizes& state, uint64_t proposed, uint64_t bytes_max) {
  const auto left = [&](uint64_t used, uint64_t max) { return max - std::min(max, used + proposed); };
  return std::min(left(state.total, bytes_max), left(state.overwritten, bytes_max / 2));
}

}  // namespace conclave::keys
