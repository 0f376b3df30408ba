// Estimates of the lock service's work, in the unit of base/work/budget.h.
#pragma once

#include "base/work/budget.h"

namespace conclave::frontend::chubby {

// Sending a small message to a client. It includes the system call, since most clients get only one in a turn.
inline constexpr size_t kSendCost = 10 * cost::kUpdate;
// Evaluating a request and passing it to the log.
inline constexpr size_t kSubmitCost = 10 * cost::kUpdate;

}  // namespace conclave::frontend::chubby
