// The state of a directory of releases as `conclave rollout` prints it. Pure.
#pragma once

#include <string>
#include <vector>

#include "client/rollout/core/report.h"
#include "client/rollout/core/target.h"

namespace conclave::cli {

std::string state_text(const rollout::Target& target, const std::vector<rollout::Report>& reports);
std::string state_json(const rollout::Target& target, const std::vector<rollout::Report>& reports);

}  // namespace conclave::cli
