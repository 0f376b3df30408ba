// A replica never begins beside the data of Apache ZooKeeper unasked: it does not read it, so its cell would be empty,
// and clients that ZooKeeper has served would be turned away as long as they live, since they have seen later zxids.
#pragma once

#include <string>

#include "server/replica/settings.h"
#include "settings/problems.h"

namespace conclave::server {

// Looks into the directories of the configuration. An error, or a warning if the configuration says to ignore them;
// nothing when this replica has data of its own there. `zoo_names`: how the configuration spells its settings.
void check_zookeeper_data(const ReplicaSettings& replica, bool zoo_names, settings::Problems* problems);

// Returns whether the directories hold a journal or snapshots.
bool has_cell_data(const ReplicaSettings& replica);
bool has_zookeeper_data(const ReplicaSettings& replica);

// `conclave migrate rollback` has this folder in the data directory from the moment when it has replaced the replica's
// data until it is done.
inline constexpr const char* kRollbackFolder = "conclave-rollback.tmp";
// Returns what to do if that folder exists, or an empty string.
std::string interrupted_rollback(const ReplicaSettings& replica);

}  // namespace conclave::server
