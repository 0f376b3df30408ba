// One seed: a small flow and its cell under faults, checked against the promises of flow/machine.h. The faults are
// kills, power cuts, partitions, pauses, steps of the wall clock, outages of the cell, and orderly stops after which
// the program is upgraded.
//
//   result   What comes out is what would come out without a kill: each process has been told everything once, and what
//            it has received another one has sent. What has left the flow was never unsaid, and all of it has left.
//   line     In the line of the record there is no receipt without its send, and nothing on its way is lost; its
//            checkpoints are on the disks. At rest it is where the processes are.
//   bounded  Neither journals, nor checkpoints, nor what is kept for others grow without end.
//   rest     When there is nothing left to do all end with it within a bound, and are silent.
//   process  No process ends by itself, repeats an output with other contents, or asks again for a settled input.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "base/time.h"
#include "flow/state.h"
#include "sim/check/history/history.h"

namespace conclave::sim::flow {

struct Trial {
  check::Violations violations;  // the first of each rule
  Duration simulated;
  conclave::flow::Keep keep = conclave::flow::Keep::log;
  size_t processes = 0;
  uint64_t kills = 0;
  uint64_t faults = 0;  // these included
  uint64_t upgrades = 0;
  uint64_t messages = 0;
  uint64_t visits = 0;
  uint64_t digest = 0;  // equal for equal seeds
  std::string trace;    // a line for each fault
};

// `faults`: how long they go on. `without`: rules that are not looked at.
Trial run_trial(uint64_t seed, Duration faults, const std::set<std::string>& without = {});

}  // namespace conclave::sim::flow
