// Asks the replicas of a cell for its past. Blocks, on a loop of its own.
#pragma once

#include <string_view>
#include <vector>

#include "admin/session/cell_network.h"
#include "admin/why/report.h"
#include "base/result.h"
#include "base/time.h"
#include "env/network.h"

namespace conclave::cli {

// Those that are named, and then the other members, of which the first ones tell. `question`: as the word past takes
// it. Each answer within `timeout`. Error: this process has no loop to run it on.
Result<std::vector<PastAnswer>> ask_past(const std::vector<env::Address>& named, std::string_view question,
                                         const TlsContext& tls, Duration timeout);

}  // namespace conclave::cli
