// Which build each replica runs: a rolling upgrade is done when they are the same. Pure.
#pragma once

#include <map>
#include <string>

#include "admin/session/report.h"

namespace conclave::cli {

// Returns the addresses of the replicas that run each build.
std::map<std::string, std::string, std::less<>> builds_of(const CellReport& cell);

// A line for people; empty if no replica tells.
std::string builds_text(const CellReport& cell);

}  // namespace conclave::cli
