// Finds what is wrong with a cell in the reports of its replicas, and names the fix. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/session/report.h"

namespace conclave::cli::doctor {

struct Observations {
  CellReport cell;
  // A follower lags if, by this report, it has not acknowledged what was committed in the first one.
  std::optional<ReplicaReport> master_a_second_later;
  int64_t now_s = 0;  // Unix time
};

struct Finding {
  std::string_view check;    // a literal that scripts may rely on
  bool is_critical = false;  // clients are affected now; otherwise the cell is at risk
  std::string problem;
  std::string fix;
};

// Returns the critical findings first.
std::vector<Finding> diagnose(const Observations& observations);

}  // namespace conclave::cli::doctor
