#include "server/locks/part.h"

#include <utility>

#include "process/call_metrics.h"

namespace conclave::server {

LocksPart::LocksPart(frontend::chubby::Settings settings, os::World& world, ReplicaPart& replica, PastPart& past,
                     AuditPart& audit, TlsPart& tls, LoginPart& login)
    : settings_(std::move(settings)),
      world_(world),
      replica_(replica),
      past_(past),
      audit_(audit),
      tls_(tls),
      login_(login) {}

Result<> LocksPart::start() {
  auto addresses = world_.network().local_addresses(settings_.listen);
  if (!addresses) return std::unexpected(addresses.error());
  settings_.listen = *std::move(addresses);
  login_.offer(&settings_.login);
  settings_.audit_log = audit_.log();
  settings_.connection_ended = past_.note_connections();
  const env::World env = world_.env();
  server_ =
      std::make_unique<frontend::chubby::Server>(env.clock, env.executor, env.entropy, replica_.port(), settings_);
  server_->forward_through(env.peers, tls_.lock_service_requires_tls());
  return server_->listen(tls_.lock_service());
}

bool LocksPart::refuses_connections() const {
  return server_ != nullptr && server_->figures().connections >= settings_.limits.connections_max;
}

std::vector<PartFigures> LocksPart::figures() const {
  if (server_ == nullptr) return {};
  const frontend::chubby::ServerFigures figures = server_->figures();
  return {
      {.help = "Open connections, direct or proxied", .figures = {{"lock_connections", figures.connections}}},
      {.help = "Lock service connections without TLS",
       .figures = {{"lock_plain_connections", figures.plain_connections}}},
      {.help = "Lock service connections that this replica forwards to the master",
       .figures = {{"lock_forwarded_connections", figures.forwarded}}},
      {.help = "Lock service sessions", .figures = {{"lock_sessions", figures.master.sessions}}},
      {.help = "Connected proxies", .figures = {{"lock_proxies", figures.master.proxies}}},
      {.help = "Sessions connected through a proxy", .figures = {{"lock_relayed_sessions", figures.master.relayed}}},
      {.help = "Open handles", .figures = {{"lock_handles", figures.master.handles}}},
      {.help = "Paths that clients may have cached", .figures = {{"lock_cached_names", figures.master.cached_names}}},
      {.help = "Writes waiting for clients to invalidate their caches",
       .figures = {{"lock_held_changes", figures.master.held_changes}}},
      {.help = "Requests waiting for a lock", .figures = {{"lock_waiters", figures.master.lock_waiters}}},
      {.help = "Notifications that clients have not acknowledged",
       .figures = {{"lock_notices", figures.master.notices}}},
      {.help = "Sessions that have not acknowledged the last failover",
       .figures = {{"lock_fail_overs_pending", figures.master.fail_overs_pending}}},
      {.help = "Step that the master has reached in the nine-step lock service failover",
       .figures = {{"lock_fail_over_step", static_cast<uint64_t>(figures.master.step)}}}};
}

std::vector<process::Metric> LocksPart::exported_metrics() const {
  if (server_ == nullptr) return {};
  return process::call_metrics("lock", server_->calls());
}

}  // namespace conclave::server
