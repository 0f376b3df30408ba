// A small group of the shipped client/group, with listeners and a cell, under faults drawn from a seed. The promises of
// group/member.h are checked against all that happens (rules.h), and then the group has to recover (ending.h).
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/time.h"
#include "sim/check/history/history.h"

namespace conclave::sim::group {

struct Trial {
  check::Violations violations;  // the first of each rule
  Duration simulated;
  Duration settled;  // how long it took until all were in one view when the faults had ended
  size_t hosts = 0;
  uint64_t faults = 0;
  uint64_t views = 0;
  uint64_t sent = 0;        // messages of the programs
  uint64_t deliveries = 0;  // of these, anywhere
  uint64_t heard = 0;       // messages and views that listeners got
  uint64_t digest = 0;      // of all that was seen: equal for equal seeds
  std::string trace;        // a line for each fault and each view
};

// `faults`: how long they go on. `without`: rules that are not looked at.
Trial run_trial(uint64_t seed, Duration faults, const std::set<std::string>& without = {});

}  // namespace conclave::sim::group
