// Runs a former server of a ZooKeeper ensemble as a replica of the cell that the ensemble has become
// (docs/internals/design/from-zookeeper.md).
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "admin/migrate/core/apache_files.h"
#include "admin/migrate/core/fence.h"
#include "process/process.h"
#include "server/inheritance.h"
#include "server/server.h"

namespace conclave::cli {

// Returns nothing if the server is still a member of an ensemble, and otherwise the fence that it has or should have.
// It is an error if the directories do not show which. Neither function changes anything.
Result<std::optional<migrate::Fence>> fence_of_replica(const server::Configuration& configuration);
Result<migrate::ApacheState> read_zookeeper_files(const server::ReplicaSettings& replica, std::optional<Zxid> until);

struct CellStart {
  migrate::Fence fence;  // with the committed plan, as it is on disk or is to be written
  // The tree and the front end of the member that ran in this process. Without a tree, ZooKeeper's files are read if
  // they are needed.
  std::unique_ptr<state::Service> tree = nullptr;
  server::InheritedClients clients = {};
};

// Reads `file` as `conclave server --zoo-cfg` does. REQUIRES: `process` was started without peers, with the directories
// of that file.
server::ServerExit run_as_replica(const std::string& file, wire::zookeeper::Release release, CellStart start,
                                  process::Process& process);

}  // namespace conclave::cli
