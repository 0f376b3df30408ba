// A machine's name often appears in DNS only some time after the machine has started.
#pragma once

#include "server/places.h"
#include "server/process/service_manager.h"

namespace conclave::server {

// Blocks until the host names of these ports resolve, and logs what it waits for. Returns false if SIGINT or SIGTERM
// has ended the wait.
[[nodiscard]] bool wait_for_own_names(const Places& ports, ServiceManager& manager);

}  // namespace conclave::server
