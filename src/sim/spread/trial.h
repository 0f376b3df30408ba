// One seed of the profile `spread`: two to four cells on three machines and their programs under faults, judged by
// rules.h.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/time.h"
#include "consensus/factory/engine_kind.h"
#include "sim/check/history/history.h"

namespace conclave::sim::spread {

struct Trial {
  check::Violations violations;  // the first of each rule
  Duration simulated;
  uint64_t faults = 0;
  uint64_t changes = 0;  // that took effect
  uint64_t expiries = 0;
  uint64_t refusals = 0;
  uint64_t masterships = 0;
  uint64_t digest = 0;  // equal for equal seeds
  std::string trace;    // a line for each fault
};

// `faults`: how long they go on. `without`: rules that are not looked at.
Trial run_trial(uint64_t seed, Duration faults, consensus::EngineKind engine,
                const std::set<std::string>& without = {});

}  // namespace conclave::sim::spread
