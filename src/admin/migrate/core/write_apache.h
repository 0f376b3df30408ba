// Writes a data directory for a new server of Apache ZooKeeper (3.5 and later): the nodes of a cell with the same
// numbers. Sessions and their ephemeral nodes are left out.
#pragma once

#include <cstdint>
#include <functional>

#include "admin/migrate/core/write_nodes.h"
#include "base/result.h"
#include "env/files.h"
#include "state/service/service.h"

namespace conclave::migrate {

// Into an empty directory; `server`: its number; `progress` hears of nodes. Durable on return.
Result<WrittenState> write_apache_files(env::Files& files, int64_t server, state::Service& service,
                                        const std::function<void(uint64_t done, uint64_t total)>& progress = {});

}  // namespace conclave::migrate
