// Remembers how much was committed a fixed time ago, to judge whether a replica keeps up.
#pragma once

#include <map>

#include "base/ids.h"
#include "base/time.h"

namespace conclave::sim {

class EarlierCommit {
 public:
  explicit EarlierCommit(Duration age) : age_(age) {}

  void sample(Instant now, Index committed) {
    samples_[now] = committed;
    while (now - samples_.begin()->first > age_) samples_.erase(samples_.begin());
  }
  // REQUIRES: sample() has been called.
  Index get() const { return samples_.begin()->second; }

 private:
  const Duration age_;
  std::map<Instant, Index> samples_;
};

}  // namespace conclave::sim
