// How many more failures a cell tolerates, and whether a replica can be stopped. A cell needs a full voter that
// exchanges messages with a majority of the voters, all of which are caught up and can sync. A link that neither end
// reports on is assumed to work. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"
#include "health/report.h"

namespace conclave::health {

// Returns how many voters may fail, whichever they are. With several broken links the true number can be higher, but
// never lower. Returns nothing without a master that lists its followers.
std::optional<int64_t> failures_tolerated(const CellReport& cell);

// Explains which requests the cell would stop accepting without this replica, or returns an empty text.
// REQUIRES: the cell has one master.
std::string why_needed(const CellReport& cell, int64_t id);

// Succeeds if the cell would accept every kind of request without this replica, and the replica could rejoin after a
// restart. Only voters count that have completed a sync since `before`. Errors: not_found (it is not a member),
// unavailable.
Result<> may_stop(const CellReport& before, CellReport cell, int64_t id);

}  // namespace conclave::health
