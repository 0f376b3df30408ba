// The leases of the sessions: KeepAlives and requests in datagrams, the barrier before each grant, and the notices that
// the answers carry. Loop thread only.
//
// Invariants:
//   H1  No lease is granted before a barrier confirms that this is still the master; it counts from the time at which
//       the barrier was requested. A strict lease counts from the arrival of the KeepAlive, so the session of a failed
//       client ends one lease after its last message.
//   H2  A session gets no lease while it has not acted on a notice that was sent on this connection (CH-69), and none
//       in a datagram while it has any pending notice.
//   H4  A session gets no lease once the master has decided its end, which takes a while to be applied: its locks are
//       free from then on, and a client that is cut off would still rely on them.
//   Y3  A session that comes back through a proxy, or was at one, gets a FailOver before its next lease: another proxy
//       has answered for its cache, and numbered its notices.
//
// A client of a proxy gets its leases from the proxy (proxies/proxies.h). Its notices are sent at once, without a
// lease, and a KeepAlive only acknowledges them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "env/clock.h"
#include "env/jobs.h"
#include "env/memory.h"
#include "frontend/chubby/disposal.h"
#include "frontend/chubby/gate/fail_over.h"
#include "frontend/chubby/leases/notices.h"
#include "frontend/chubby/requests/read_barrier.h"
#include "frontend/chubby/session.h"
#include "replica/replica_port.h"

namespace conclave::frontend::chubby {

class Leases {
 public:
  using Answer = std::move_only_function<void(const wire::LeaseAnswer&)>;

  // `notices_max`: of one session, not acted on; beyond it events are dropped.
  Leases(const env::Clock& clock, env::Executor& executor, replica::ReplicaPort& replica, const Sessions& sessions,
         ReadBarrier& barrier, FailOverSteps& steps, Epoch epoch, size_t notices_max);

  // --- sessions come and go
  // It is that of an earlier master. The first thing that it is told is the fail-over.
  void take_over(SessionId id) { leases_[id].notices.fail_over(); }
  void connected(SessionId id);
  void disconnected(SessionId id);
  void ended(SessionId id);

  // --- its client speaks
  // Takes the word of a KeepAlive for what was acted on; then let it `wait`. Nothing: it gets no lease.
  std::optional<ActedOn> acknowledge(SessionId id, const wire::KeepAlive& keep_alive);
  // It is answered late in the lease, or at once if there is something to tell.
  void wait(SessionId id, const wire::KeepAlive& keep_alive);
  // A request for a lease that came in a datagram (CH-98). `answer` is called at most once.
  void request(SessionId id, uint64_t number, Answer answer);

  // --- what it is told, as soon as it has a KeepAlive waiting; nothing if the session has ended
  void invalidate(SessionId id, std::string path);
  void event(SessionId id, const wire::Event& event);
  void events_lost(SessionId id);

  void on_tick(Instant now);
  void dispose(Disposal& disposal) { disposal.take(leases_); }

  // Has it acted on all that it was to be told?
  bool acted_on_all(SessionId id) const { return leases_.at(id).notices.empty(); }
  // Returns whether the session has yet to acknowledge the eviction of this handle.
  bool is_eviction_pending(SessionId id, uint64_t handle) const;
  // Not acted on, of all sessions.
  size_t notices() const;

 private:
  struct KeepAlive {
    uint64_t number = 0;
    Instant arrived;
    Instant due;  // to be answered
    bool strict = false;
    bool being_answered = false;
  };
  struct Lease {
    Notices notices;
    uint64_t told = 0;                    // the last notice told on this connection
    std::optional<Instant> granted;       // when the last lease on this connection began
    bool numbered_by_proxy = false;       // the client's count of its notices is not ours
    std::optional<KeepAlive> keep_alive;  // waiting
    uint64_t requests = 0;                // the highest number that came in a datagram
  };

  env::Progress work(Budget& budget);
  void notify(SessionId id, Lease& lease);
  void push(SessionId id, Lease& lease);
  void answer(SessionId id, Lease& lease);
  void grant(SessionId id, Lease& lease, Instant asked, Budget& budget);
  void forget_keep_alive(SessionId id, Lease& lease);

  const env::Clock& clock_;
  replica::ReplicaPort& replica_;
  const Sessions& sessions_;
  ReadBarrier& barrier_;
  FailOverSteps& steps_;
  const Epoch epoch_;
  const size_t notices_max_;
  const env::Memory& account_;
  env::Reservation event_memory_;
  absl::btree_map<SessionId, Lease> leases_;            // of every session
  absl::btree_set<std::pair<Instant, SessionId>> due_;  // KeepAlives to answer then
  absl::btree_set<SessionId> unpushed_;                 // clients of proxies with notices that are not sent yet
  env::Job job_;
};

}  // namespace conclave::frontend::chubby
