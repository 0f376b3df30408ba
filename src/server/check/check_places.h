// `conclave server --check` for what a start needs of this machine: directories, files that are written, addresses and
// ports. Nothing is made or changed.
#pragma once

#include <string>

#include "server/configuration.h"
#include "settings/problems.h"

namespace conclave::server {

// `file`: the configuration. What a running server with the same data holds is no problem; a port that another program
// has is a warning, since that one may be about to stop.
void check_places(const Configuration& configuration, const std::string& file, settings::Problems* problems,
                  bool with_ports = true);

// As root, switches to the user who owns this directory, as which the server runs. Returns the name of the user; empty:
// nothing changed.
std::string become_owner(const std::string& directory);

// Returns whether this process runs as root, although the directory belongs to another user.
bool is_root_for_another(const std::string& directory);

// Logs a warning if is_root_for_another(directory). The owner's service cannot open the files that root creates.
void warn_if_root_writes_for_another(const std::string& directory);

}  // namespace conclave::server
