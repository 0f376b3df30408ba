// Recognizes a data directory that its cell has left behind. A timer that kept saving it would report success, and its
// clean-up would delete the last good backups. Each check returns the reason, or nothing.
#pragma once

#include <optional>
#include <string>

#include "admin/backup/core/held_state.h"
#include "admin/backup/source/source.h"

namespace conclave::cli {

struct SavedState {
  storage::SnapshotMeta at;
  ReplicaId replica;
  BytesView membership;
};

// The directory is marked SUPERSEDED or outdated, or a later incarnation of the cell runs in a directory below it.
std::optional<std::string> why_replaced(const Source& source);

// That, or its replica was removed from the cell, or it is stopped and a backup in the directory `backups` has had this
// state for half a day. `held` is its newest state.
std::optional<std::string> why_stale(const Source& source, const SavedState& state, const std::string& backups);

// No replica is running on the directory. That is suspicious, but it may be the only copy that is left.
std::optional<std::string> why_maybe_stale(const Source& source);

std::string removed_replica_text(const Source& source);

}  // namespace conclave::cli
