// Nobody else works with the data of a cell on this machine.
#pragma once

#include <memory>

#include "admin/dev/plan.h"
#include "base/result.h"
#include "os/files/files.h"

namespace conclave::cli {

// The data directory is ours as long as the result lives. Error: another process has it, or one of its replicas.
Result<std::unique_ptr<os::Files>> claim_data(const DevPlan& plan);

}  // namespace conclave::cli
