#include "server/replica/own_name.h"

#include <chrono>
#include <csignal>
#include <set>
#include <string>

#include "base/log.h"
#include "os/network/socket.h"

namespace conclave::server {
namespace {

// Returns false if one of the signals has arrived. They must be blocked.
bool wait_for_names(const Places& ports, ServiceManager& manager, const sigset_t& signals) {
  constexpr timespec kRetryInterval{.tv_sec = 0, .tv_nsec = 500'000'000};
  constexpr auto kWarningInterval = std::chrono::seconds(30);
  std::set<std::string> seen;
  for (const Place& port : ports) {
    if (!seen.insert(port.address.host).second) continue;
    auto warn_at = std::chrono::steady_clock::now();
    for (auto found = os::resolve(port.address, /*passive=*/true); !found; found = os::resolve(port.address, true)) {
      if (std::chrono::steady_clock::now() >= warn_at) {
        warn_at = std::chrono::steady_clock::now() + kWarningInterval;
        log::warning("server", "waiting for this replica's own name to resolve; check its spelling, and DNS",
                     {{"name", port.address.host}, {"for", port.setting}, {"reason", found.error().message}});
        manager.status("waiting for DNS: " + found.error().message);
      }
      if (sigtimedwait(&signals, nullptr, &kRetryInterval) > 0) return false;
    }
  }
  return true;
}

}  // namespace

// Process 1 of a container would ignore these signals, because it has no handlers yet.
bool wait_for_own_names(const Places& ports, ServiceManager& manager) {
  sigset_t signals, before;
  sigemptyset(&signals);
  sigaddset(&signals, SIGINT);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, &before);
  const bool is_resolved = wait_for_names(ports, manager, signals);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return is_resolved;
}

}  // namespace conclave::server
