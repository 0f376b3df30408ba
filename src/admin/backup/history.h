// `conclave backup verify` of an archive or a data directory: checks every byte, and prints what can be restored.
#pragma once

#include <string>

#include "admin/backup/core/history.h"
#include "base/result.h"

namespace conclave::cli {

// One indented line for each span and each gap, without a newline at the end.
std::string spans_text(const backup::History& history);

// Also prints what can be restored if it finds damage, which is an error.
Result<> verify_history(const std::string& directory, bool json);

}  // namespace conclave::cli
