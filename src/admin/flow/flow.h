// The commands of `conclave flow`: where a flow would go back to, and what one of its processes was told.
#pragma once

#include <string>

#include "admin/flow/text.h"
#include "admin/session/run.h"

namespace conclave::cli {

// `name`: of the flow, or of its file.
void run_flow_line(Run& run, const std::string& name);
// Returns the exit code.
int show_history(const std::string& directory, const ReplayRange& range, bool json);

}  // namespace conclave::cli
