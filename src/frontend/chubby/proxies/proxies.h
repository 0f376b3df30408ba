// What a master knows of proxies: their leases, and what they and their clients may have cached. To the gate a proxy is
// one cache, however many clients it has. Loop thread only.
//
// A session is *bound* to a proxy from its Welcome there until it ends, or acknowledges a FailOver on a later
// connection. So long its client may rely on what that proxy gave it.
//
// Invariants:
//   P1  A change of a name that a proxy may have cached waits until the proxy has dropped it; if the proxy's connection
//       has ended, until no session is bound to it.
//   P2  A lease is renewed as H1 says, and only for a client that is still connected.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "frontend/chubby/gate/gate.h"
#include "frontend/chubby/requests/asked.h"
#include "frontend/chubby/requests/read_barrier.h"
#include "frontend/chubby/session.h"
#include "replica/replica_port.h"

namespace conclave::frontend::chubby {

class Proxies {
 public:
  Proxies(replica::ReplicaPort& replica, const Sessions& sessions, ReadBarrier& barrier, Gate& gate)
      : replica_(replica), sessions_(sessions), barrier_(barrier), gate_(gate) {}

  // --- proxies, by the numbers of their connections
  void opened(uint64_t proxy, ClientLink* link) { proxies_[proxy].link = link; }
  // Does nothing for one that is not known.
  void closed(uint64_t proxy);
  void renew(uint64_t proxy, uint64_t number, std::vector<uint64_t> clients);
  void dropped(uint64_t proxy, const std::string& path);

  // --- sessions; `route` may be a direct one
  void attached(SessionId id, Route route);
  void detached(Route route);
  // Its client relies on no proxy but that of `route`.
  void release(SessionId id, Route route);

  // --- caches
  // As Gate::let_cache, or let_cache_absence without a `kind`. The name is entered for the client's proxy if it has
  // one with room, which is told so, and otherwise for the session.
  bool let_cache(const Asked& asked, std::string_view path, std::optional<state::NodeKind> kind);
  // False: `cacher` is a session, not a proxy.
  bool invalidate(SessionId cacher, const std::string& path);

  size_t connected() const;
  size_t bound_to(uint64_t proxy) const { return proxies_.at(proxy).bound; }
  size_t clients() const { return clients_.size(); }

 private:
  struct Proxy {
    ClientLink* link = nullptr;  // null: its connection has ended
    size_t bound = 0;
  };

  void confirm(uint64_t proxy, uint64_t number, const std::vector<uint64_t>& clients);
  void end_if_unused(uint64_t proxy);
  std::string reader_of(std::string_view path, const state::Identities& who) const;

  replica::ReplicaPort& replica_;
  const Sessions& sessions_;
  ReadBarrier& barrier_;
  Gate& gate_;
  absl::btree_map<uint64_t, Proxy> proxies_;
  absl::btree_map<Route, SessionId> clients_;  // that are connected
  absl::btree_set<std::pair<SessionId, Route>> bound_;
};

}  // namespace conclave::frontend::chubby
