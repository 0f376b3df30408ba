// What is promised of witnesses: one never serves, is never the master and has no tree; and a majority with a witness
// waits only if none of its full replicas reaches the witness's log.
#pragma once

#include "sim/cluster/cell.h"

namespace conclave::sim {

// Adds to the findings of the cell. Call it again and again.
void check_witnesses(Cell& cell);

// A running witness has forgotten entries that no running full replica with a vote knows to be committed.
bool waits_for_full_replica(Cell& cell);
// A running witness says that the cell waits for that reason.
bool witness_says_why(Cell& cell);

}  // namespace conclave::sim
