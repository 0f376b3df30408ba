// `conclave sim --profile spread`: several cells on three machines and their programs, a seed each.
#pragma once

#include "sim/campaign/campaign.h"

namespace conclave::cli {

inline constexpr Duration kSpreadFaults = Duration::seconds(30);  // unless --safety is given

SimExit run_spread_trials(const SimOptions& options);

}  // namespace conclave::cli
