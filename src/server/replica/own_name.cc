#include "server/replica/own_name.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <optional>
#include <set>
#include <string>

#include "base/log.h"
#include "os/network/socket.h"

namespace conclave::server {
namespace {

using SteadyClock = std::chrono::steady_clock;

// A record may name the machine's previous address until its TTL has passed. After this time it is a mistake.
constexpr auto kOutdatedRecordTimeout = std::chrono::seconds(60);

// Returns why the server cannot listen on this address yet, if waiting may help.
std::optional<std::string> obstacle_to(const env::Address& address, bool waits_for_new_record) {
  if (address.host.empty() || !os::resolve_literal(address).empty()) return std::nullopt;
  const auto found = os::resolve(address, /*passive=*/true);
  if (!found) return found.error().message;
  const auto is_local = [](const os::SocketAddress& one) {
    return os::datagrams_on({.host = one.numeric().host, .port = 0}).has_value();
  };
  if (!waits_for_new_record || std::ranges::any_of(*found, is_local)) return std::nullopt;
  return address.host + " does not resolve to an address of this machine";
}

// Returns false if one of the signals has arrived. They must be blocked.
bool wait_for_names(const Places& ports, ServiceManager& manager, const sigset_t& signals) {
  constexpr timespec kRetryInterval{.tv_sec = 0, .tv_nsec = 500'000'000};
  constexpr auto kWarningInterval = std::chrono::seconds(30);
  const auto deadline = SteadyClock::now() + kOutdatedRecordTimeout;
  std::set<std::string> seen;
  for (const Place& port : ports) {
    if (!seen.insert(port.address.host).second) continue;
    auto warn_at = SteadyClock::now();
    while (const auto obstacle = obstacle_to(port.address, SteadyClock::now() < deadline)) {
      if (SteadyClock::now() >= warn_at) {
        warn_at = SteadyClock::now() + kWarningInterval;
        log::warning("server", "waiting for this replica's own name to resolve; check its spelling, and DNS",
                     {{"name", port.address.host}, {"for", port.setting}, {"reason", *obstacle}});
        manager.status("waiting for DNS: " + *obstacle);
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
