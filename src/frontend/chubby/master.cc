#include "frontend/chubby/master.h"

#include <utility>

#include "base/log.h"
#include "frontend/chubby/login/session_password.h"
#include "state/tree/path.h"

namespace conclave::frontend::chubby {

constexpr size_t kEventsQueuedMax = 100'000;

Master::Master(const env::Clock& clock, env::Executor& executor, replica::ReplicaPort& replica,
               const Settings& settings, Unsettled& unsettled, metrics::CallTable& counts, Epoch epoch, Task on_ready)
    : clock_(clock),
      replica_(replica),
      tenants_(settings.tenants.get()),
      epoch_(epoch),
      on_ready_(std::move(on_ready)),
      read_barrier_(clock, executor, replica, "confirming leadership for lock service reads", env::Lane::events),
      lease_barrier_(clock, executor, replica, "confirming session leases", env::Lane::leases),
      handles_(executor.memory()),
      leases_(clock, executor, replica, sessions_, lease_barrier_, steps_, epoch, settings.limits.notices_max),
      gate_(executor, replica, sessions_, steps_, settings.limits.cached_max,
            [this](SessionId cacher, std::string path) {
              if (!proxies_.invalidate(cacher, path)) leases_.invalidate(cacher, std::move(path));
            }),
      proxies_(replica, sessions_, lease_barrier_, gate_),
      events_(executor, handles_, leases_, kEventsQueuedMax),
      reaper_(executor, replica, handles_, steps_, epoch, settings.unopened_grace),
      replies_(clock, sessions_, settings.limits, counts, settings.audit_log),
      listings_(executor, replies_),
      requests_(replica, sessions_, read_barrier_, replies_, unsettled, epoch),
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
                   .listings_ = listings_,
                   .requests_ = requests_}),
      take_over_(
          executor, "taking over the sessions of the lock service",
          [this](Budget& budget) { return take_over(budget); }, env::Lane::events) {
  steps_.reach(FailOverStep::new_epoch);
}

// Everything of earlier masters is known: takes over, from step 3 on (CH-77).
env::Progress Master::take_over(Budget& budget) {
  constexpr size_t kPage = 64;
  for (size_t found = kPage; found == kPage; budget.spend(found * 2 * cost::kUpdate)) {
    if (budget.is_spent()) return env::Progress::more;
    const std::vector<state::SessionView> page = replica_.state().sessions_after(last_taken_over_, kPage);
    found = page.size();
    for (const state::SessionView& known : page) {
      last_taken_over_ = known.id;
      if (!known.caching) continue;
      sessions_[known.id] = {
          .lease = Duration::millis(known.timeout_ms), .identities = {}, .tenancy = new_tenancy(/*resumed=*/true)};
      leases_.take_over(known.id);
      reaper_.take_over(known.id);
      if (!has_no_cache_mark(replica_.state().cell_secret(), known.id, known.password)) gate_.take_over(known.id);
    }
  }
  ready_ = true;
  steps_.reach(FailOverStep::sessions);
  reaper_.begin(clock_.now());
  log::info("chubby", "this replica is now the master of the lock service",
            {{"epoch", to_string(epoch_)}, {"sessions", sessions_.size()}});
  gate_.begin();
  on_ready_();
  return env::Progress::done;
}

// --- sessions

std::shared_ptr<tenants::Tenancy> Master::new_tenancy(bool resumed) const {
  return tenants_ == nullptr ? nullptr : std::make_shared<tenants::Tenancy>(*tenants_, resumed);
}

void Master::attach(SessionId id, ClientLink* link, state::Identities identities, Route route) {
  Session& session = sessions_[id];
  const auto known = replica_.state().session(id);
  session = {.lease = Duration::millis(known->timeout_ms),
             .identities = std::move(identities),
             .link = link,
             .route = route,
             .tenancy = session.tenancy != nullptr ? session.tenancy : new_tenancy(/*resumed=*/false),
             .may_cache = !has_no_cache_mark(replica_.state().cell_secret(), id, known->password)};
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
  calls_.admission().session_ended(id);
  calls_.throttle().session_ended(id);
  calls_.handles().session_ended(id);
  gate_.ended(id);
  reaper_.settle(id, clock_.now());
  calls_.sessions().ended(id, link);
  proxies_.release(id, {});  // behind the last message to its client
}

void Master::on_keep_alive(SessionId id, const wire::KeepAlive& keep_alive) {
  const auto acted_on = leases_.acknowledge(id, keep_alive);
  if (!acted_on) return;
  gate_.acted_on(id, acted_on->dropped, acted_on->fail_over);
  const Route route = sessions_.at(id).route;
  if (acted_on->fail_over) {
    proxies_.release(id, route);
    // A client in jeopardy sends its handles only now, and a slow link can delay them for as long as its KeepAlives.
    reaper_.settle(id, clock_.now() + sessions_.at(id).lease);
  }
  if (route.direct()) leases_.wait(id, keep_alive);
}

void Master::on_lease_request(SessionId id, uint64_t number, Leases::Answer answer) {
  leases_.request(id, number, std::move(answer));
}

// --- the replica

bool Master::admit(const state::Transaction& txn, uint64_t ticket) {
  return gate_.admit(txn, ticket);
}

void Master::on_applied(const state::Applied& applied) {
  if (applied.zxid.epoch() == epoch_ && !std::exchange(is_taking_over_, true)) take_over_.run_now();
  if (!is_taking_over_) return;
  gate_.applied(applied.zxid);
  for (const state::NodeEvent& event : applied.events) on_node_event(event);
  for (const std::string& path : applied.acquired_locks) {
    events_.tell(path, wire::EVENT_LOCK_ACQUIRED, wire::Event::LOCK_ACQUIRED);
    calls_.locks().lock_changed(path);  // readers behind a reader
    calls_.handles().lock_acquired(applied.session, path);
  }
  for (const std::string& path : applied.released_locks) {
    calls_.locks().lock_changed(path);
    reaper_.review(path);
  }
  for (const state::LockClaim& lost : applied.lost_locks) calls_.locks().lock_changed(lost.path);
  for (const SessionId id : applied.closed_sessions) end_session(id);
}

void Master::on_node_event(const state::NodeEvent& event) {
  const bool deleted = event.kind == state::NodeEventKind::deleted;
  if (deleted) calls_.locks().node_deleted(event.path);
  events_.changed(event);
  if (!deleted) return;
  // The directory that it was in may have been kept by it alone.
  reaper_.review(std::string(state::parent_path(event.path)));
}

void Master::on_tick() {
  if (!ready_) return;
  const Instant now = clock_.now();
  leases_.on_tick(now);
  calls_.locks().on_tick(now);
  reaper_.on_tick(now);
}

void Master::dispose(Disposal& disposal) {
  if (tenants_ != nullptr) {
    for (auto& [id, session] : sessions_) session.tenancy.reset();
  }
  disposal.take(sessions_);
  handles_.dispose(disposal);
  leases_.dispose(disposal);
  gate_.dispose(disposal);
  replies_.dispose(disposal);
  calls_.locks().dispose(disposal);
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
