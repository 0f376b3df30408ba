// Why sessions and leases ended, why locks changed hands, and how connections of sessions were lost. The log tells the
// first two, so every replica that is up knows them; of connections each knows its own. Loop thread only.
//
// A write that ends nothing costs five comparisons.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "server/past/latest.h"
#include "state/service/service.h"

namespace conclave::server {

struct SessionEnding {
  uint64_t n = 0;     // of everything that is kept here, in the order of time
  int64_t at_ms = 0;  // as the master stamped it
  Zxid zxid;
  SessionId session;
  bool expired = false;  // else its client closed it
  state::SessionEnd was;
};

// A client's connection was lost, or stayed open until its session ended.
struct ConnectionEnding {
  int64_t at_ms = 0;
  SessionId session;
  std::string client;
  std::string why;  // empty: the session ended before it
};

struct LockChange {
  enum class What : uint8_t {
    acquired,
    released,    // its holder let go, or closed its session
    lost,        // the holder's session expired; the lock-delay begins
    free_again,  // the lock-delay is over
    removed,     // its node was deleted
  };
  uint64_t n = 0;
  int64_t at_ms = 0;
  Zxid zxid;
  std::string path;
  What what = What::acquired;
  SessionId holder;  // 0: not told
  bool session_ended = false;
  int64_t delay_ms = 0;  // of one that is lost
  SessionId by = {};     // who deleted the node; 0: the cell
};

// An expired lease of the etcd v3 API.
struct LeaseExpiry {
  uint64_t n = 0;
  int64_t at_ms = 0;
  int64_t lease = 0;
  uint64_t keys = 0;
};

class Endings {
 public:
  static constexpr size_t kMax = 10'000;  // of each kind
  static constexpr size_t kLeasesMax = 200;

  explicit Endings(int64_t now_ms)
      : sessions_(kMax, now_ms),
        connections_(kMax, now_ms),
        losses_(kMax, now_ms),
        usual_(kMax, now_ms),
        leases_(kLeasesMax, now_ms) {}

  // `last_n` counts what is kept. `state` has had the transaction.
  void on_applied(const state::Applied& applied, const state::Service& state, uint64_t* last_n) {
    if (applied.ending_session == SessionId() && applied.acquired_locks.empty() && applied.released_locks.empty() &&
        applied.removed_locks.empty() && applied.ended_lease == 0) {
      return;
    }
    keep(applied, state, last_n);
  }
  // What happened in between was not seen.
  void on_state_replaced(int64_t now_ms);
  void on_connection_ended(int64_t now_ms, SessionId session, std::string client, std::string_view why) {
    connections_.add({.at_ms = now_ms, .session = session, .client = std::move(client), .why = std::string(why)});
  }

  const Latest<SessionEnding>& sessions() const { return sessions_; }
  const Latest<ConnectionEnding>& connections() const { return connections_; }
  // Nobody asked for these: lost, free again, removed.
  const Latest<LockChange>& losses() const { return losses_; }
  const Latest<LockChange>& usual() const { return usual_; }
  const Latest<LeaseExpiry>& leases() const { return leases_; }

 private:
  void keep(const state::Applied& applied, const state::Service& state, uint64_t* last_n);

  Latest<SessionEnding> sessions_;
  Latest<ConnectionEnding> connections_;
  Latest<LockChange> losses_, usual_;
  Latest<LeaseExpiry> leases_;
};

}  // namespace conclave::server
