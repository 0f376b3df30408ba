// `conclave migrate join` as a process: a server of a ZooKeeper ensemble, until the ensemble becomes a cell, and a
// replica of that cell from then on.
#pragma once

#include "process/process.h"
#include "server/server.h"
#include "services/ensemble/zoo_cfg.h"

namespace conclave::cli {

// Runs until SIGINT or SIGTERM (a second one ends at once), or until the disk fails. SIGHUP reopens the log. If the
// server is a replica already, only `configuration.server` must be valid.
server::ServerExit run_join(JoinConfiguration configuration, process::Process& process);

}  // namespace conclave::cli
