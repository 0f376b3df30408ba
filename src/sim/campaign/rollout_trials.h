// `conclave sim --profile rollouts`: fleets that get good and bad releases under faults, a seed each.
#pragma once

#include "sim/campaign/campaign.h"

namespace conclave::cli {

SimExit run_rollout_trials(const SimOptions& options);

}  // namespace conclave::cli
