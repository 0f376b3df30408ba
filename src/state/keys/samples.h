// Chooses the changes of a history that stand for all of it in an estimate. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <ranges>

namespace conclave::keys {

// Returns at most 2,048 ascending positions, one in each equal part of the `length` positions from `first` on.
inline auto sample_positions(uint64_t first, uint64_t length) {
  const uint64_t count = std::min<uint64_t>(length, 2048);
  return std::views::iota(uint32_t{0}, static_cast<uint32_t>(count)) | std::views::transform([=](uint64_t sample) {
           // The varying offset keeps a periodic workload from being sampled in one phase.
           return first + (sample * length + sample * 1237 % count * length / count) / count;
         });
}

}  // namespace conclave::keys
