#include "server/replica/own_name.h"

#include <chrono>
#include <set>
#include <string>
#include <thread>

#include "base/log.h"
#include "os/network/socket.h"

namespace conclave::server {

void wait_for_own_names(const Places& ports, ServiceManager& manager) {
  constexpr auto kRetryInterval = std::chrono::milliseconds(500);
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
      std::this_thread::sleep_for(kRetryInterval);
    }
  }
}

}  // namespace conclave::server
