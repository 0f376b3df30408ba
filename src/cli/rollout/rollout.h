// `conclave rollout DIRECTORY VERSION`: carries a roll-out through its stages, under the lock of the file `current`.
#pragma once

#include <memory>
#include <string>

#include "cli/chubby/cell_run.h"
#include "rollout/controller.h"

namespace conclave::cli {

struct RolloutOptions {
  std::string directory;
  rollout::Plan plan;
  std::string service;     // empty: health is not watched
  bool unwatched = false;  // and the user has said so
  env::Address agent;
};

// What it returns has to live until the run is over.
std::shared_ptr<void> start_rollout(CellRun& run, RolloutOptions options);

}  // namespace conclave::cli
