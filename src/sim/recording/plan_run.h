// Runs a plan (sim/cluster/plan/plan.h, a file that `conclave sim` writes when a seed fails) and records what its
// replicas do. The result is that of run(): what was found stands in the recording too, at its end.
#pragma once

#include "page/recording/recording.h"
#include "sim/cluster/run.h"

namespace conclave::sim {

RunResult run_recorded(const Plan& plan, recording::Recording& out, RunOptions options = {});

}  // namespace conclave::sim
