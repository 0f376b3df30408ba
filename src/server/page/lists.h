// Sessions and locks under /v1/.
#pragma once

#include "frontend/chubby/server.h"
#include "server/locks/hold_times.h"
#include "server/locks/lock_delays.h"
#include "server/locks/waiters.h"
#include "server/page/paths.h"
#include "server/page_client/client.h"

namespace conclave::server {

inline constexpr size_t kListedAtOnce = 1'000;
// Of the locks of one session, and of the holders or waiters of one lock.
inline constexpr size_t kListedOfOne = 100;

// All outlive them.
Paths list_paths(PageClient& client, const frontend::chubby::Server& server, Waiters& waiters,
                 const LockDelayEnds& delays, const LockHoldTimes& hold_times);

}  // namespace conclave::server
