// Waits on an epoll descriptor with a timeout in microseconds, also on kernels that cannot measure those.
#pragma once

#include <cstdint>
#include <span>
#include <sys/epoll.h>

namespace conclave::os {

// Returns what epoll_wait() returns. A negative timeout means no limit. Before Linux 5.11, and where a seccomp filter
// refuses epoll_pwait2(), the timeout is rounded up to milliseconds.
int wait_for_events(int epoll, std::span<epoll_event> events, int64_t timeout_us);

}  // namespace conclave::os
