// What the replicas report about rollback, automatic repair and backups. Pure.
#pragma once

#include <string>

#include "admin/session/report.h"

namespace conclave::cli {

// Lines for `conclave status`.
std::string upkeep_text(const CellReport& cell);

}  // namespace conclave::cli
