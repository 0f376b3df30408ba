// A server of a running ensemble of Apache ZooKeeper, as a process.
#pragma once

#include <memory>

#include "server/configuration.h"
#include "server/server.h"
#include "services/ensemble/core/role.h"
#include "services/ensemble/server_login.h"

namespace conclave::cli {

// Runs until SIGINT or SIGTERM (a second one ends at once), or until the disk fails. SIGHUP reopens the log.
// `settings`: those of ensemble_file.h. `logins`: with the other servers, or null.
server::ServerExit run_ensemble_member(server::Configuration configuration, ensemble::MemberSettings settings,
                                       const std::shared_ptr<const ServerLogins>& logins, process::Process& process);

}  // namespace conclave::cli
