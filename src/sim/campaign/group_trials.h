// `conclave sim --profile groups`: process groups under faults, a seed each.
#pragma once

#include "sim/campaign/campaign.h"

namespace conclave::cli {

// They need less time under faults than cells do.
inline constexpr Duration kGroupFaults = Duration::seconds(8);

SimExit run_group_trials(const SimOptions& options);

}  // namespace conclave::cli
