#include "server/locks/part.h"

#include <utility>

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
  server_ = std::make_unique<frontend::chubby::Server>(env.clock, env.executor, env.entropy, replica_.port(),
                                                       std::move(settings_));
  return server_->listen(tls_.lock_service());
}

std::vector<PartFigures> LocksPart::figures() const {
  if (server_ == nullptr) return {};
  const frontend::chubby::ServerFigures figures = server_->figures();
  return {{.kind = PartFigures::Kind::gauge,
           .help = "Current state of the lock service, reported by the master",
           .figures = {{"lock_connections", figures.connections},
                       {"lock_plain_connections", figures.plain_connections},
                       {"lock_sessions", figures.master.sessions},
                       {"lock_proxies", figures.master.proxies},
                       {"lock_relayed_sessions", figures.master.relayed},
                       {"lock_handles", figures.master.handles},
                       {"lock_cached_names", figures.master.cached_names},
                       {"lock_held_changes", figures.master.held_changes},
                       {"lock_waiters", figures.master.lock_waiters},
                       {"lock_notices", figures.master.notices},
                       {"lock_fail_overs_pending", figures.master.fail_overs_pending},
                       {"lock_fail_over_step", static_cast<uint64_t>(figures.master.step)}}}};
}

}  // namespace conclave::server
