// What the parts of a trial share: time, random numbers, and the place for what happens.
#pragma once

#include <algorithm>
#include <fmt/format.h>
#include <set>
#include <string>

#include "base/checksum.h"
#include "base/random.h"
#include "sim/rollout/trial.h"

namespace conclave::sim::rollout {

struct Record {
  Random random;
  const std::set<std::string>& without;
  int64_t second = 0;  // time goes in whole ones
  Trial trial = {};

  Instant now() const { return Instant() + Duration::seconds(second); }
  // A time from `low` to `high` seconds ahead.
  int64_t later(uint64_t low, uint64_t high) { return second + static_cast<int64_t>(random.between(low, high)); }

  void note(std::string_view what) { trial.digest = xxh3_64(what, trial.digest + static_cast<uint64_t>(second)); }
  void trace(std::string_view what) {
    note(what);
    trial.trace += fmt::format("{:5} s  {}\n", second, what);
  }
  void violate(const std::string& rule, std::string_view what) {
    if (without.contains(rule) || std::ranges::count(trial.violations, rule, &check::Violation::checker) > 0) return;
    trial.violations.push_back({.checker = rule, .what = fmt::format("at {} s: {}", second, what)});
  }
};

}  // namespace conclave::sim::rollout
