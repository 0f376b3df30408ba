// Why a replica finds data that is not its own, in the words of the configuration.
#pragma once

#include <string>

#include "server/replica/settings.h"

namespace conclave::server {

// What to correct where the data directory belongs to another cell, another incarnation of this one or another replica
// than the configuration says. Empty: it does not, or there is no data.
std::string cause_of_foreign_data(const CellSettings& cell, const ReplicaSettings& replica);

// Returns what to correct if another engine than consensus.engine wrote the journal, or an empty string.
std::string cause_of_wrong_engine(const ReplicaSettings& replica);

// Returns what to do if a peer has found the disk to be an older copy of itself, or an empty string.
std::string cause_of_outdated_data(const ReplicaSettings& replica);

// Returns whether cell.incarnation is set, although the disk was neither restored nor added to the cell.
bool lacks_restored_data(const CellSettings& cell, const ReplicaSettings& replica);

// Returns a warning if the data directory holds a cell of one replica while the configuration lists more members, or an
// empty string.
std::string warning_of_lone_cell(const CellSettings& cell, const ReplicaSettings& replica);

}  // namespace conclave::server
