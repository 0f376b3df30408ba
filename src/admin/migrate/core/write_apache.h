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

// ZooKeeper refuses a client for ever that has seen a later zxid than its own, and the cell may have held elections
// after this state. So the files are ahead by more epochs than those can have used.
inline constexpr uint32_t kEpochsAhead = 1 << 22;

// Into an empty directory; `server`: its number; `progress` hears of nodes. Durable on return. Errors: limit, when no
// epochs are left; io.
Result<WrittenState> write_apache_files(env::Files& files, int64_t server, state::Service& service,
                                        const std::function<void(uint64_t done, uint64_t total)>& progress = {});

}  // namespace conclave::migrate
