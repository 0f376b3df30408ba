// The forms of `conclave rollout`. What each returns has to live until the run is over.
#pragma once

#include <memory>
#include <string>

#include "admin/session/cell_run.h"
#include "client/rollout/control.h"

namespace conclave::cli {

// Carries a roll-out through its stages. With `options.back` it rolls back, and prints the state instead of events.
std::shared_ptr<void> start_rollout(CellRun& run, rollout::ControlOptions options);
// Prints the target and the followers' reports.
std::shared_ptr<void> show_rollout(CellRun& run, const std::string& directory);

}  // namespace conclave::cli
