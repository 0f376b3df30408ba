// The master's time-outs: silent sessions expire, lock-delays end, containers and nodes with a time to live are
// removed; in the keyspace leases expire and old versions go. Each is a fact in the log, made by the caller. One
// mastership at a time: begin .. end. Loop thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "env/clock.h"
#include "replica/leases/expiries.h"
#include "replica/leases/history_bound.h"
#include "replica/leases/key_leases.h"
#include "replica/leases/lock_delays.h"
#include "replica/options.h"
#include "state/service/service.h"
#include "state/txn/request.h"

namespace conclave::replica {

class Deadlines {
 public:
  Deadlines(const env::Clock& clock, const Options& options, const state::Service& service)
      : clock_(clock), options_(options), service_(service), leases_(options.touch_interval * 2) {}

  // Every session has its whole timeout, and every lock-delay its whole time. If there are many, catch_up() starts
  // most of the timers, which can only extend them.
  void begin();
  // Starts or frees some timers of sessions, lock-delays and leases. Returns true when that is complete.
  bool catch_up(Budget& budget);
  // The sessions that had begun to end under an earlier master. Each is given once.
  std::vector<SessionId> take_ending() { return std::exchange(ending_, {}); }
  void end();

  // A sign of life of the session's client, seen at `replica`. It counts if that replica owns the session and
  // that has not expired; the result says whether it did.
  bool touch(ReplicaId replica, SessionId id);
  // The request is to be carried out, or held, or has been refused: what that says of its session.
  void on_request(const state::Request& request);
  // The request has to wait for its turn. A keep-alive takes effect all the same, since it has arrived in time.
  void on_waiting(const state::Request& request);
  // One that was evaluated to a transaction: sessions begin, end and get other time-outs.
  void on_transaction(const state::Request& request);
  void on_lock_lost(const state::LockClaim& lost);

  // Each is given once.
  std::vector<SessionId> expired_sessions() { return leases_.expire(clock_.now()); }
  std::vector<state::LockClaim> past_lock_delays() { return lock_delays_.over(clock_.now()); }
  // Looked for once in options.container_check_interval.
  std::vector<std::string> nodes_to_reap(Budget& budget);

  KeyLeases& key_leases() { return key_leases_; }
  std::vector<state::KeysRequest> ends_of_key_leases();
  // Call it regularly, if checkpoints are enabled.
  std::optional<state::KeysRequest> lease_checkpoints();
  // Call it at every tick, master or not. A request to compact the keyspace, if that is due and this is the master.
  std::optional<state::KeysRequest> look_at_history(bool is_master);

  size_t sessions() const { return leases_.size(); }

 private:
  bool start_sessions(Budget& budget);
  bool start_lock_delays(Budget& budget);
  // Starts the timer of a session, unless catch_up() or this has dealt with it.
  void start(SessionId id);
  void start(const state::SessionView& session);

  const env::Clock& clock_;
  const Options& options_;
  const state::Service& service_;
  Expiries<SessionId> leases_;
  LockDelays lock_delays_;
  std::optional<state::LockClaim> last_delayed_;  // while lock-delays are being restarted: the last one so far
  Discarded discarded_;
  KeyLeases key_leases_{clock_, service_.keyspace()};
  HistoryBound history_{options_.history};
  // While the timers of sessions are being started: the last one so far, and the later ones that did not wait for it.
  bool is_starting_ = false;
  std::optional<SessionId> last_started_;
  absl::btree_set<SessionId> started_early_;
  std::vector<SessionId> ending_;
  Instant next_reaping_{0};
  std::optional<state::Service::ReapPosition> reaping_;
  size_t reaped_ = 0;  // in that search
};

}  // namespace conclave::replica
