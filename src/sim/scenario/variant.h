// How a run differs from the others of its script.
#pragma once

#include <cstdint>

#include "consensus/factory/engine_kind.h"
#include "page/recording/recording.h"

namespace conclave::sim::scenario {

// What a run changes in a script: the lines then differ, but nothing may be found wrong, and what is waited for must
// come.
struct Variant {
  int64_t more_seed = 0;                                        // added to the seed of every cell
  consensus::EngineKind engine = consensus::EngineKind::paxos;  // of cells that name none
  recording::Recording* recording = nullptr;                    // gets what happens, if there is one; changes nothing
  // In the laboratory, time goes on after a story has ended early, and after the last fault. REQUIRES: a recording.
  bool goes_on = false;
};

}  // namespace conclave::sim::scenario
