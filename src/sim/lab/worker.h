// Starts the process that simulates a script (simulation.h), and reads what comes of it.
#pragma once

#include <chrono>
#include <stop_token>

#include "sim/lab/job.h"

namespace conclave::cli::lab {

struct WorkerLimits {
  std::chrono::milliseconds time{10'000};
  size_t recording_bytes = 64 << 20;
};

// Waits until the run has ended, is stopped, or has gone beyond a limit. Whatever happens to the process is told in the
// outcome. Safe from any thread, and several at once; the process ends with the thread.
Outcome run_in_worker(const Job& job, const std::stop_token& stop, const WorkerLimits& limits = {});

}  // namespace conclave::cli::lab
