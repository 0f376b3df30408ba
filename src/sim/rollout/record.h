// What the parts of a trial share: the world, random numbers, the truth about the cell, and the findings.
#pragma once

#include <algorithm>
#include <cstdint>
#include <fmt/format.h>
#include <set>
#include <string>

#include "base/random.h"
#include "client/rollout/core/target.h"
#include "sim/rollout/trial.h"
#include "sim/world/world.h"

namespace conclave::sim::rollout {

namespace shipped = conclave::rollout;

inline constexpr char kDirectory[] = "/releases";

struct Record {
  World& world;
  Random random;
  const std::set<std::string>& without;
  shipped::Target target = {};  // what the cell has applied
  bool calm = false;            // no fault has an effect any more
  Trial trial = {};

  Instant now() const { return world.now(); }
  Duration some_time(uint64_t low_ms, uint64_t high_ms) {
    return Duration::millis(static_cast<int64_t>(random.between(low_ms, high_ms)));
  }

  void trace(std::string_view what) { trial.trace += fmt::format("{:7} ms  {}\n", (now() - Instant()).ms(), what); }
  void violate(const std::string& rule, std::string_view what) {
    if (without.contains(rule) || std::ranges::count(trial.violations, rule, &check::Violation::checker) > 0) return;
    trial.violations.push_back({.checker = rule, .what = fmt::format("at {} ms: {}", (now() - Instant()).ms(), what)});
  }
};

}  // namespace conclave::sim::rollout
