// Which build each replica runs: a rolling upgrade is done when they are the same. Pure.
#pragma once

#include <string>

#include "admin/session/report.h"

namespace conclave::cli {

// A line for people; empty if no replica tells.
std::string builds_text(const CellReport& cell);

}  // namespace conclave::cli
