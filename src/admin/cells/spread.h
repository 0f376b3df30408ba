// `conclave cells spread` and `conclave cells where`. REQUIRES of both: the run has a list of cells.
#pragma once

#include <string>

#include "admin/session/cell_run.h"

namespace conclave::cli {

void run_spread(CellRun& run, const std::string& name);
void run_where(CellRun& run, const std::string& name);

}  // namespace conclave::cli
