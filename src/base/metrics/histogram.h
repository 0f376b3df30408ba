// A histogram of durations with fixed buckets, as Prometheus expects them. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <span>

#include "base/assert.h"
#include "base/time.h"

namespace conclave::metrics {

// The inclusive upper bounds of the buckets in microseconds, in ascending order. They must outlive the histogram.
using Bounds = std::span<const int64_t>;

class Histogram {
 public:
  explicit Histogram(Bounds bounds) : bounds_(bounds) { CONCLAVE_ASSERT(bounds.size() < counts_.size()); }

  void add(Duration time) {
    size_t bucket = 0;
    while (bucket < bounds_.size() && time.us > bounds_[bucket]) ++bucket;
    ++counts_[bucket];
    sum_us_ += static_cast<double>(std::max<int64_t>(time.us, 0));
  }

  Bounds bounds() const { return bounds_; }
  // Returns the number of durations that do not exceed the bound of this bucket.
  uint64_t count_through(size_t bucket) const {
    return std::accumulate(counts_.data(), counts_.data() + bucket + 1, uint64_t{0});
  }
  uint64_t count() const { return count_through(bounds_.size()); }
  double sum_seconds() const { return sum_us_ / 1e6; }

 private:
  Bounds bounds_;
  double sum_us_ = 0;  // Many streams that last for months would overflow an integer.
  std::array<uint64_t, 16> counts_{};
};

}  // namespace conclave::metrics
