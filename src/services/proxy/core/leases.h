// The clients' KeepAlives and the notices that the answers carry, for one link to the master. All leases that are due
// together cost the master one message. Loop thread only.
//
// Invariants:
//   Y1  A lease that the proxy grants ends before the one that it has: it is granted when the master has renewed the
//       session, and counts from the moment at which the proxy asked for that.
//   H2  As at the master: no lease while a notice that was sent is not acted on, none in a datagram while one waits.
//   N3  A notice of the master is acknowledged when the client has acknowledged it, so a lost proxy loses none.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "base/alive.h"
#include "client/chubby/session/timer.h"
#include "env/clock.h"
#include "env/jobs.h"
#include "services/proxy/core/ports.h"
#include "services/proxy/core/settings.h"

namespace conclave::proxy {

class Leases {
 public:
  using Answer = std::move_only_function<void(Bytes datagram)>;

  // `lease`: the usual length.
  Leases(const env::Clock& clock, env::Executor& executor, Ports& ports, Figures& figures, uint64_t epoch,
         Duration lease);

  void welcomed(ClientId client, const wire::Welcome& welcome);
  // Also of a client that is not known.
  void forget(ClientId client);

  // --- the client speaks
  // Gives the names that it has dropped after invalidate(). An error: it broke the protocol. REQUIRES: welcomed.
  Result<std::vector<std::string>> on_keep_alive(ClientId client, const wire::KeepAlive& keep_alive);
  // `answer` is called at most once.
  void on_datagram(BytesView datagram, Answer answer);

  // --- what a client is told; nothing if it is not known
  void pass_on(ClientId client, const wire::Notice& notice);
  void invalidate(const std::vector<ClientId>& clients, std::string path);  // in slices

  // An error: the master broke the protocol.
  Result<> on_renewed(const wire::Renewed& renewed);

 private:
  struct KeepAlive {
    uint64_t number = 0;
    Instant arrived;
    std::optional<Instant> due;  // nothing: the master is being asked
    bool strict = false;
    std::optional<Instant> renewed = std::nullopt;  // when its lease began, if it is held after the renewal
  };
  struct Lease {
    int64_t session = 0;
    Bytes password;
    Duration length;
    // Not acted on. Those of the master have its sequence, ours 0; the client gets them numbered from `acknowledged`.
    std::vector<wire::Notice> notices;
    size_t told = 0;                       // of them
    std::optional<uint64_t> acknowledged;  // nothing: no KeepAlive has come yet
    std::optional<KeepAlive> keep_alive;   // waiting
    bool is_first = false;                 // on its connection
    uint64_t requests = 0;                 // the highest number that came in a datagram
  };
  struct Datagram {
    ClientId client = 0;
    uint64_t number = 0;
    Instant arrived;
    Answer answer;
  };
  // What one Renew is for.
  struct Renewal {
    std::deque<ClientId> keep_alives;
    std::deque<Datagram> datagrams;
    Instant sent;
  };
  struct Invalidation {
    std::string path;
    std::deque<ClientId> clients;  // that are not told yet
  };

  env::Progress work(Budget& budget);
  std::vector<std::string> acknowledge(ClientId client, Lease& lease);
  void notify(ClientId client, wire::Notice notice);
  void ask_for(ClientId client, Lease& lease);
  void renew_soon();
  void renew();
  void tick();
  void grant_or_hold(ClientId client, Instant asked);
  void grant(ClientId client, Instant asked);
  void grant(Datagram& datagram, Instant asked);

  const env::Clock& clock_;
  env::Executor& executor_;
  Ports& ports_;
  Figures& figures_;
  const uint64_t epoch_;
  Duration period_;  // between two Renews, unless a client has something to be told
  std::map<ClientId, Lease> leases_;
  absl::btree_map<int64_t, ClientId> by_session_;
  absl::btree_set<std::pair<Instant, ClientId>> due_;
  Renewal next_;
  std::map<uint64_t, Renewal> asked_;  // by number
  std::deque<Renewal> renewed_;        // their leases are not all granted yet
  std::deque<Invalidation> invalidations_;
  uint64_t last_number_ = 0;
  bool renewal_posted_ = false;
  chubby::Timer timer_;
  env::Job job_;
  Alive alive_;
};

}  // namespace conclave::proxy
