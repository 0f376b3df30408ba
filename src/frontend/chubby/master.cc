#include "frontend/chubby/master.h"

#include <utility>

#include "base/log.h"
#include "state/tree/path.h"

namespace conclave::frontend::chubby {

Master::Master(const env::Clock& clock, env::Executor& executor, replica::ReplicaPort& replica,
               const Settings& settings, Unsettled& unsettled, Epoch epoch)
    : clock_(clock),
      replica_(replica),
      tenants_(settings.tenants.get()),
      epoch_(epoch),
      barrier_(clock, executor, replica),
      leases_(clock, replica, sessions_, barrier_, steps_, epoch, settings.limits.notices_max),
      gate_(executor, replica, sessions_, steps_, settings.limits.cached_max),
      proxies_(replica, sessions_, barrier_, gate_),
      events_(handles_, leases_),
      reaper_(executor, replica, handles_, steps_, epoch, settings.unopened_grace),
      replies_(clock, sessions_, settings.limits, settings.audit_log),
      requests_(replica, sessions_, barrier_, replies_, unsettled, epoch),
      calls_(Parts{.clock_ = clock,
                   .executor_ = executor,
                   .replica_ = replica,
                   .settings_ = settings,
                   .epoch_ = epoch,
                   .steps_ = steps_,
                   .sessions_ = sessions_,
                   .handles_ = handles_,
                   .leases_ = leases_,
                   .gate_ = gate_,
                   .proxies_ = proxies_,
                   .events_ = events_,
                   .reaper_ = reaper_,
                   .replies_ = replies_,
                   .requests_ = requests_}) {
  steps_.reach(FailOverStep::new_epoch);
}

// Everything of earlier masters is known: takes over, from step 3 on (CH-77).
void Master::become_ready() {
  ready_ = true;
  steps_.reach(FailOverStep::sessions);
  for (const state::SessionView& known : replica_.state().sessions()) {
    if (!known.caching) continue;
    sessions_[known.id] = {
        .lease = Duration::millis(known.timeout_ms), .identities = {}, .tenancy = new_tenancy(/*resumed=*/true)};
    leases_.take_over(known.id);
  }
  reaper_.begin(clock_.now());
  log::info("chubby", "master of the lock service", {{"epoch", to_string(epoch_)}, {"sessions", sessions_.size()}});
  gate_.begin();
}

// --- sessions

std::shared_ptr<tenants::Tenancy> Master::new_tenancy(bool resumed) const {
  return tenants_ == nullptr ? nullptr : std::make_shared<tenants::Tenancy>(*tenants_, resumed);
}

void Master::attach(SessionId id, ClientLink* link, state::Identities identities, Route route) {
  Session& session = sessions_[id];
  session = {.lease = Duration::millis(replica_.state().session(id)->timeout_ms),
             .identities = std::move(identities),
             .link = link,
             .route = route,
             .tenancy = session.tenancy != nullptr ? session.tenancy : new_tenancy(/*resumed=*/false)};
  proxies_.attached(id, route);
  leases_.connected(id);
  steps_.reach(FailOverStep::keep_alives);
}

void Master::detach(SessionId id, const ClientLink* link) {
  const auto session = sessions_.find(id);
  if (session == sessions_.end() || session->second.link != link) return;
  session->second.link = nullptr;
  proxies_.detached(std::exchange(session->second.route, {}));
  leases_.disconnected(id);
}

void Master::end_session(SessionId id) {
  const auto session = sessions_.find(id);
  if (session == sessions_.end()) return;
  ClientLink* const link = session->second.link;
  proxies_.detached(session->second.route);
  sessions_.erase(session);
  leases_.ended(id);
  replies_.session_ended(id);
  calls_.throttle().session_ended(id);
  calls_.handles().session_ended(id);
  gate_.ended(id);
  calls_.sessions().ended(id, link);
  proxies_.release(id, {});  // behind the last message to its client
}

void Master::on_keep_alive(SessionId id, const wire::KeepAlive& keep_alive) {
  const auto acted_on = leases_.acknowledge(id, keep_alive);
  if (!acted_on) return;
  gate_.acted_on(id, acted_on->dropped, acted_on->fail_over);
  const Route route = sessions_.at(id).route;
  if (acted_on->fail_over) proxies_.release(id, route);
  if (route.direct()) leases_.wait(id, keep_alive.number());
}

void Master::on_lease_request(SessionId id, uint64_t number, Leases::Answer answer) {
  leases_.request(id, number, std::move(answer));
}

// --- the replica

bool Master::admit(const state::Transaction& txn, uint64_t ticket) {
  auto held = gate_.hold(txn, ticket);
  if (!held) return true;
  for (CacheTable::Invalidation& invalidation : *held) {
    if (proxies_.invalidate(invalidation.session, invalidation.path)) continue;
    leases_.invalidate(invalidation.session, std::move(invalidation.path));
  }
  return false;
}

void Master::on_applied(const state::Applied& applied) {
  if (!ready_ && applied.zxid.epoch() == epoch_) become_ready();
  if (!ready_) return;
  gate_.applied(applied.zxid);
  for (const state::NodeEvent& event : applied.events) on_node_event(event);
  for (const std::string& path : applied.acquired_locks) {
    events_.tell(path, wire::EVENT_LOCK_ACQUIRED, wire::Event::LOCK_ACQUIRED);
    calls_.locks().lock_changed(path);  // readers behind a reader
    calls_.handles().lock_acquired(applied.session, path);
  }
  for (const std::string& path : applied.released_locks) calls_.locks().lock_changed(path);
  for (const state::LockClaim& lost : applied.lost_locks) calls_.locks().lock_changed(lost.path);
  for (const SessionId id : applied.closed_sessions) end_session(id);
}

void Master::on_node_event(const state::NodeEvent& event) {
  const bool deleted = event.kind == state::NodeEventKind::deleted;
  if (deleted) calls_.locks().node_deleted(event.path);
  events_.changed(event);
  if (!deleted) return;
  // The directory that it was in may have been kept by it alone.
  const std::string_view parent = state::parent_path(event.path);
  const auto above = replica_.state().get(parent, state::super_identities());
  if (above && state::lives_while_open(above->kind)) reaper_.review(std::string(parent), above->stat.czxid);
}

void Master::on_tick() {
  if (!ready_) return;
  const Instant now = clock_.now();
  leases_.on_tick(now);
  calls_.locks().on_tick(now);
  reaper_.on_tick(now);
}

MasterFigures Master::figures() const {
  MasterFigures figures{.sessions = sessions_.size(),
                        .relayed = proxies_.clients(),
                        .proxies = proxies_.connected(),
                        .handles = handles_.size(),
                        .cached_names = gate_.cached_names(),
                        .closed_names = gate_.closed_names(),
                        .held_changes = gate_.held_changes(),
                        .lock_waiters = calls_.locks().queue().size(),
                        .notices = leases_.notices(),
                        .calls = replies_.size(),
                        .fail_overs_pending = gate_.fail_overs_pending(),
                        .step = steps_.last()};
  for (const auto& [id, session] : sessions_) {
    if (session.link != nullptr) ++figures.connected;
  }
  return figures;
}

}  // namespace conclave::frontend::chubby
