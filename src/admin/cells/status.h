// `conclave cells status`: a line for each cell, and where the masters are.
#pragma once

#include <vector>

#include "admin/cells/local_cells.h"
#include "admin/session/cell_network.h"
#include "base/time.h"

namespace conclave::cli {

// Exit codes: 0 every cell has a master and a quorum; 1 not.
int run_cells_status(const std::vector<LocalCell>& cells, const TlsContext& tls, Duration timeout, bool json);

}  // namespace conclave::cli
