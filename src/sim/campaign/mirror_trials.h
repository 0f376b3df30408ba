// `conclave sim --profile mirrors`: two cells and a mirror between them, a seed each.
#pragma once

#include "sim/campaign/campaign.h"

namespace conclave::cli {

SimExit run_mirror_trials(const SimOptions& options);

}  // namespace conclave::cli
