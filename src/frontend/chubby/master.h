// The lock service under one mastership of this replica: owns its parts, connects them, and determines the order in
// which they are notified. It is created when the mastership begins and destroyed when it ends; the next master starts
// without any of its data (CH-75). Loop thread only.
#pragma once

#include <utility>

#include "env/clock.h"
#include "env/executor.h"
#include "frontend/chubby/calls/calls.h"
#include "frontend/chubby/gate/fail_over.h"
#include "frontend/chubby/gate/gate.h"
#include "frontend/chubby/handles/events.h"
#include "frontend/chubby/handles/reaper.h"
#include "frontend/chubby/handles/served_handles.h"
#include "frontend/chubby/leases/leases.h"
#include "frontend/chubby/proxies/proxies.h"
#include "frontend/chubby/requests/read_barrier.h"
#include "frontend/chubby/requests/replies.h"
#include "frontend/chubby/requests/requests.h"
#include "frontend/chubby/session.h"
#include "frontend/chubby/settings.h"
#include "replica/replica_port.h"

namespace conclave::frontend::chubby {

struct MasterFigures {
  size_t sessions = 0;
  size_t connected = 0;
  size_t relayed = 0;  // of them, through proxies
  size_t proxies = 0;
  size_t handles = 0;
  size_t cached_names = 0;
  size_t closed_names = 0;  // not cacheable now
  size_t held_changes = 0;
  size_t lock_waiters = 0;
  size_t notices = 0;  // not acknowledged
  size_t calls = 0;    // without an answer
  size_t fail_overs_pending = 0;
  FailOverStep step = FailOverStep::none;  // of taking over; the last one reached
};

class Master {
 public:
  // `unsettled` and `counts` span all masterships of this replica. `on_ready` is called once, when ready() becomes
  // true.
  Master(const env::Clock& clock, env::Executor& executor, replica::ReplicaPort& replica, const Settings& settings,
         Unsettled& unsettled, metrics::CallTable& counts, Epoch epoch, Task on_ready);
  Master(const Master&) = delete;
  Master& operator=(const Master&) = delete;

  Epoch epoch() const { return epoch_; }
  // Its first transaction is applied and it has taken over the sessions: it knows everything that earlier masters did.
  bool ready() const { return ready_; }
  const FailOverSteps& steps() const { return steps_; }
  // A client came before it was ready, and waits.
  void client_waits() { steps_.reach(FailOverStep::locating); }

  // --- its clients. REQUIRES: ready.
  // The session's client is connected here; it is in the replicated state.
  void attach(SessionId id, ClientLink* link, state::Identities identities, Route route);
  void detach(SessionId id, const ClientLink* link);
  bool has(SessionId id) const { return sessions_.contains(id); }
  void on_keep_alive(SessionId id, const wire::KeepAlive& keep_alive);
  // `answer` is called at most once.
  void on_lease_request(SessionId id, uint64_t number, Leases::Answer answer);
  void on_call(SessionId id, wire::Call call) { calls_.take(id, std::move(call)); }
  void on_cancel(SessionId id, uint64_t number) { calls_.cancel(id, number); }
  Proxies& proxies() { return proxies_; }

  // --- the replica
  bool admit(const state::Transaction& txn, uint64_t ticket);
  void on_applied(const state::Applied& applied);
  void on_tick();

  // The sessions whose KeepAlives go to the same process, and whose clients come back there after a fail-over.
  size_t sessions_beside(Route route) const {
    return route.direct() ? sessions_.size() - proxies_.clients() : proxies_.bound_to(route.proxy);
  }
  const LockQueue& lock_queue() const { return calls_.locks().queue(); }
  MasterFigures figures() const;
  // Hands over its large tables. Afterwards it may only be destroyed.
  void dispose(Disposal& disposal);

 private:
  env::Progress take_over(Budget& budget);
  std::shared_ptr<tenants::Tenancy> new_tenancy(bool resumed) const;
  void on_node_event(const state::NodeEvent& event);
  void end_session(SessionId id);

  const env::Clock& clock_;
  replica::ReplicaPort& replica_;
  const tenants::Tenants* const tenants_;  // null: there are none
  const Epoch epoch_;
  Task on_ready_;
  bool is_taking_over_ = false;  // stays true
  std::optional<SessionId> last_taken_over_;
  bool ready_ = false;
  FailOverSteps steps_;
  Sessions sessions_;

  // Each knows only some of those above it, the calls know all (parts.h).
  ReadBarrier read_barrier_;
  ReadBarrier lease_barrier_;  // separate, so that no session expires behind a backlog of reads
  ServedHandles handles_;
  Leases leases_;
  Gate gate_;
  Proxies proxies_;
  Events events_;
  Reaper reaper_;
  Replies replies_;
  Listings listings_;
  Requests requests_;
  Calls calls_;
  env::Job take_over_;
};

}  // namespace conclave::frontend::chubby
