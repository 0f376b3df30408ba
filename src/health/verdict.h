// The console's headline for the whole cell. Pure.
#pragma once

#include <cstdint>
#include <string>

#include "health/report.h"

namespace conclave::health {

struct Verdict {
  bool ok = false;  // nothing is to be done
  std::string text, more;
  int64_t may_fail = 0;  // voters, and the cell still serves
};

// Judges the cell as its replica `self` sees it.
Verdict judge(const CellReport& cell, const admin::ReplicaStatus& self);

}  // namespace conclave::health
