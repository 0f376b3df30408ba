// The real directory of a store, and the other real parts of rollout::Holdings.
#pragma once

#include <filesystem>

#include "admin/session/cell_run.h"
#include "base/result.h"
#include "client/rollout/contents/holdings.h"
#include "services/swarm/transfers.h"

namespace conclave::cli {

// Makes the directory if it is missing, and locks it. Errors: that fails, or another process uses it.
Result<rollout::Holdings::Parts> open_directory(CellRun& run, const std::filesystem::path& directory,
                                                const PeerOptions& options);

// Makes the names in a directory durable.
Result<> sync_directory(const std::filesystem::path& directory);

}  // namespace conclave::cli
