// Names the replica and the cause of everything that is wrong with a cell now. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "health/cause.h"
#include "health/report.h"

namespace conclave::health {

// The pointers refer to the CellReport, and at least one of them is set.
struct Problem {
  Cause cause = Cause::unreachable;
  std::optional<int64_t> replica = {};  // ZooKeeper does not report its ID.
  std::optional<int64_t> peer = {};     // the other end of a link
  const admin::Member* member = nullptr;
  const ReplicaReport* report = nullptr;
};

// Returns the most urgent problem first. Consequences are left out, such as the links of a replica that is down.
std::vector<Problem> problems_of(const CellReport& cell);

// Explains why a peer would refuse a new connection of this replica, or returns an empty text.
std::string why_certificate_is_refused(const ReplicaReport& report, const CellReport& cell);

std::string_view name_of(Cause cause);
// Returns a clause such as "replica 2 has a stalled disk".
std::string summary_of(const Problem& problem);

}  // namespace conclave::health
