#include "os/wait_for_events.h"

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <climits>
#include <ctime>

namespace conclave::os {

int wait_for_events(int epoll, std::span<epoll_event> events, int64_t timeout_us) {
  static std::atomic<bool> has_fine_timeouts = true;
  const int capacity = static_cast<int>(events.size());
  if (has_fine_timeouts && timeout_us > 0) {
    const timespec timeout{.tv_sec = timeout_us / 1'000'000, .tv_nsec = (timeout_us % 1'000'000) * 1000};
    const int n = epoll_pwait2(epoll, events.data(), capacity, &timeout, nullptr);
    if (n >= 0 || errno == EINTR) return n;
    has_fine_timeouts = false;
  }
  const int64_t timeout_ms = timeout_us < 0 ? -1 : std::min<int64_t>((timeout_us + 999) / 1000, INT_MAX);
  return epoll_wait(epoll, events.data(), capacity, static_cast<int>(timeout_ms));
}

}  // namespace conclave::os
