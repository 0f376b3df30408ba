// Combines what all replicas know about each member and about the links between them. Every replica passes on what its
// peers have reported, so one status is enough. Pure.
#pragma once

#include <optional>
#include <vector>

#include "health/cause.h"
#include "health/report.h"

namespace conclave::health {

// The pointers refer to the CellReport.
struct Seat {
  const admin::Member* member = nullptr;      // It is never null.
  const ReplicaReport* report = nullptr;      // its own answer
  const admin::Progress* progress = nullptr;  // from that, or from a peer
  std::optional<Cause> failure = {};          // It is set if the cell cannot count on this member.
};

// Returns the members as the master lists them, or else as the replica with the newest list does.
std::vector<Seat> roll_of(const CellReport& cell);

// Returns whether either of the two reports that it does not hear the other.
bool is_cut(const Seat& one, const Seat& other);

Cause cause_of(admin::Ailment ailment);
// Returns the failure that a replica reports about itself, if any.
std::optional<Cause> own_failure(const admin::ReplicaStatus& status);

// Marks the followers that have not yet synced what was committed at the time of `before`, a second or more ago.
void measure_lag(const CellReport& before, CellReport* cell);

}  // namespace conclave::health
