// `conclave cells status`: a line for each cell, and where the masters are.
#pragma once

#include <vector>

#include "base/time.h"
#include "cli/cells/local_cells.h"
#include "cli/status/cell_network.h"

namespace conclave::cli {

// Exit codes: 0 every cell has a master and a quorum; 1 not.
int run_cells_status(const std::vector<LocalCell>& cells, const TlsContext& tls, Duration timeout, bool json);

}  // namespace conclave::cli
