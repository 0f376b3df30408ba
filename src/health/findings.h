// The findings of `conclave doctor`: every problem of a cell and every risk in its configuration, with the fix. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "health/advice.h"
#include "health/report.h"

namespace conclave::health {

// Returns the critical findings first. `now_s` is the Unix time.
std::vector<Finding> diagnose(const CellReport& cell, int64_t now_s);

}  // namespace conclave::health
