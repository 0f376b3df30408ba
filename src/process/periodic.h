// Runs a service whose work is one blocking call at an interval, such as archiving the log.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "process/process.h"

namespace conclave::process {

struct Round {
  std::string problem;           // empty if the round succeeded
  std::optional<int> exit_code;  // if set, this was the last round
};

// Calls `work` on a worker thread, with a pause of `interval` after each round. Returns the exit code of the last
// round, or nothing after SIGINT or SIGTERM, which let the current round finish.
std::optional<int> run_periodically(Process& process, Duration interval, const std::function<Round()>& work);

}  // namespace conclave::process
