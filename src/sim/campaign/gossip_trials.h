// `conclave sim --profile gossip`: small groups of gossiping members under faults, a seed each.
#pragma once

#include <array>

#include "sim/campaign/campaign.h"

namespace conclave::cli {

// By what name its rules sign what they find (sim/gossip/trial.h).
inline constexpr std::array kGossipRules = {"living", "accused", "gone", "agree", "quiet"};

SimExit run_gossip_trials(const SimOptions& options);

}  // namespace conclave::cli
