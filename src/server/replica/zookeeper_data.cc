#include "server/replica/zookeeper_data.h"

#include <filesystem>
#include <fmt/format.h>
#include <string>
#include <system_error>

namespace conclave::server {
namespace {

namespace fs = std::filesystem;

bool has_entries(const fs::path& directory) {
  std::error_code error;
  if (!fs::exists(directory, error)) return false;
  return fs::directory_iterator(directory, error) != fs::directory_iterator() || error == std::errc::permission_denied;
}

// Logs and snapshots are all that ZooKeeper needs to go on from. A folder that it keeps to itself counts as well.
bool holds_zookeeper_data(const fs::path& directory) {
  std::error_code error;
  if (!fs::exists(directory, error)) return false;  // or the directory around it is kept from us
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    if (name.starts_with("log.") || name.starts_with("snapshot.")) return true;
  }
  return error == std::errc::permission_denied;
}

}  // namespace

bool has_cell_data(const ReplicaSettings& replica) {
  return has_entries(fs::path(replica.journal()) / "journal") ||
         has_entries(fs::path(replica.data_directory) / "snapshots");
}

bool has_zookeeper_data(const ReplicaSettings& replica) {
  return holds_zookeeper_data(fs::path(replica.data_directory) / "version-2") ||
         holds_zookeeper_data(fs::path(replica.journal()) / "version-2");
}

std::string interrupted_rollback(const ReplicaSettings& replica) {
  std::error_code error;
  const fs::path staged = fs::path(replica.data_directory) / kRollbackFolder / "version-2";
  // The cell's data moves away before the staged files do, so an empty folder beside it is from an earlier rollback.
  if (!fs::exists(staged, error) || (!has_entries(staged) && has_cell_data(replica))) return {};
  return replica.data_directory + ": a rollback to ZooKeeper was interrupted: run conclave migrate rollback again";
}

void check_zookeeper_data(const ReplicaSettings& replica, bool zoo_names, settings::Problems* problems) {
  if (has_cell_data(replica)) return;
  for (const fs::path directory : {replica.data_directory, replica.journal()}) {
    const fs::path theirs = directory / "version-2";
    if (!holds_zookeeper_data(theirs)) continue;
    if (replica.ignore_zookeeper_data) {
      problems->warn({theirs, 0}, "ignoring the Apache ZooKeeper data in this directory: this replica starts empty");
    } else {
      problems->error(
          {theirs, 0},
          fmt::format(
              "this directory contains Apache ZooKeeper data, which the server does not read: the replica would start "
              "empty and refuse existing ZooKeeper clients until they restart. Migrate the data with conclave migrate "
              "join "
              "--finish (docs/migrate/from-zookeeper.md), or start empty here with --ignore-zookeeper-data or {}",
              zoo_names ? "conclave.replica.ignore_zookeeper_data=true" : "replica.ignore_zookeeper_data = true"));
    }
    return;
  }
}

}  // namespace conclave::server
