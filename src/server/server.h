// One replica as a process: world, replica and front end put together, signals, and an orderly end.
#pragma once

#include "process/process.h"
#include "server/configuration.h"

namespace conclave::server {

// What `conclave server` exits with; docs/reference/commands.md.
enum class ServerExit : int {
  stopped = 0,         // by a signal
  cannot_start = 1,    // a port, the data directory, or what is in it
  configuration = 2,   // refused
  storage_failed = 3,  // a write or sync failed: fail-stop
  state_wrong = 4,     // the state in memory does not match its digest: a start reads it from the disk again
  superseded = 5,      // the cell runs without this data: it is superseded, outdated or of another cell
};

// Runs until SIGINT or SIGTERM (a second one ends at once), or until the disk fails. It starts `process`.
ServerExit run_server(const Configuration& configuration, process::Process& process);
// The same in a process that was started without peers, and has run a member of a ZooKeeper ensemble.
struct Inheritance;
ServerExit run_server(const Configuration& configuration, process::Process& process, Inheritance inheritance);

}  // namespace conclave::server
