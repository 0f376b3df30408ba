// `conclave rollout DIRECTORY`, with --back or without: neither needs the lock of a roll-out that is at work.
#pragma once

#include <string>

#include "cli/chubby/run.h"

namespace conclave::cli {

void show_rollout(Run& run, const std::string& directory);
void go_back(Run& run, const std::string& directory);

}  // namespace conclave::cli
