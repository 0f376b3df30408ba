// `conclave sim --profile flows`: small flows whose processes are killed all the time, a seed each.
#pragma once

#include <array>

#include "sim/campaign/campaign.h"

namespace conclave::cli {

// By what name its rules sign what they find (sim/flow/trial.h).
inline constexpr std::array kFlowRules = {"result", "line", "bounded", "rest", "process"};

SimExit run_flow_trials(const SimOptions& options);

}  // namespace conclave::cli
