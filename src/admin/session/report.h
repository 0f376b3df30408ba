// The table and the JSON of `conclave status`. Pure.
#pragma once

#include <string>

#include "health/report.h"

namespace conclave::cli {

using health::CellReport;
using health::ReplicaReport;

// Fits a screen; `wide`: with all columns.
std::string table_text(const CellReport& cell, bool wide);
std::string json_text(const CellReport& cell);

}  // namespace conclave::cli
