// Explains a problem to an operator, and names the fix. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/printing/json_object.h"
#include "health/problems.h"

namespace conclave::health {

struct Finding {
  std::string_view check;    // a literal that scripts may rely on
  bool is_critical = false;  // clients are affected now; otherwise the cell is at risk
  std::string problem;
  std::string fix;
  std::optional<Problem> source = {};

  std::string_view severity() const { return is_critical ? "critical" : "warning"; }
};

Finding advice_for(const Problem& problem, const CellReport& cell);

// Every tool uses these, so the fields `replica`, `cause` and `peer` are the same everywhere.
JsonObject json_of(const Problem& problem);
JsonObject json_of(const Finding& finding);

}  // namespace conclave::health
