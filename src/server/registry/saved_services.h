// The file in an agent's state directory that holds its registered services, heartbeats and maintenance.
#pragma once

#include <string>

#include "env/files.h"
#include "registry/local_services.h"

namespace conclave::server {

// Both block. A missing file is an empty state.
Result<registry::LocalState> read_saved_services(env::Files& files);
Result<> write_saved_services(env::Files& files, const registry::LocalState& state);

}  // namespace conclave::server
