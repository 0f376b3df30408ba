// Every request that waits at the master is here, and this class alone decides which one is evaluated next. Loop
// thread only.
//
//   M8  Requests are evaluated in this order. First, a request whose evaluation is unfinished continues. Then come the
//       master's own requests and those that were held, the latest first. Then come the clients' requests in their
//       order of arrival.
//
// Holds has the rules for requests that may not be carried out yet (M5 to M7).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "env/clock.h"
#include "replica/requests/holds.h"
#include "replica/requests/taken_request.h"

namespace conclave::replica {

enum class Priority : uint8_t {
  // It never waits, and an unfinished multi starts over after it. This is for rare requests that depend on their place
  // in the log: the start of an epoch, /zookeeper/config, and the next part of the end of a session.
  immediate,
  // It waits only for an unfinished request.
  upkeep,
  // It waits for capacity, but goes before the clients, so that none of them can return to what has expired.
  master,
  client,
};

class RequestQueue {
 public:
  explicit RequestQueue(const env::Clock& clock) : holds_(clock) {}

  void clear();

  // Numbers a new request. Returns true if the caller is to evaluate it now; otherwise the queue has taken it.
  bool arrive(TakenRequest& taken, Priority priority, bool has_capacity, bool is_catching_up);
  // Removes the request that is next. REQUIRES: any_ready(), and none is unfinished.
  TakenRequest pop();
  bool any_ready() const { return !ready_.empty(); }
  // Returns a request whose evaluation has not begun to its place.
  void put_back(TakenRequest&& taken);
  // Whether one of the master's own requests to the keyspace is next.
  bool has_own_keys_request() const;

  // Keeps the request until resume(). The evaluator points to its operations, which a move leaves in place.
  void suspend(TakenRequest&& taken);
  bool has_unfinished() const { return unfinished_.has_value(); }
  TakenRequest resume();

  // As in Holds.
  bool keep_behind(TakenRequest& taken) { return holds_.keep_behind(taken); }
  uint64_t next_ticket() const { return holds_.next_ticket(); }
  void hold(TakenRequest&& taken, const std::string& until_gone) { holds_.hold(std::move(taken), until_gone); }
  void hold_session(TakenRequest&& close, Zxid part) { holds_.session_ends(std::move(close), part); }
  std::vector<TakenRequest> leave_behind(SessionId session) { return holds_.leave_behind(session); }

  // The following end a hold, which makes the request and those behind it ready again.

  // Takes `evaluated`, as in ReplicaPort::release(), and returns true, unless nothing is held under the ticket.
  bool release(uint64_t ticket, std::function<void()>& evaluated);
  // Releases what waited for the nodes that the transaction deletes.
  template <class Evaluate>
  void on_proposed(const state::Transaction& txn, Evaluate evaluate) {
    if (!holds_.any_until_gone()) return;
    std::deque<TakenRequest> waited = holds_.deleted_by(txn);
    for (; !waited.empty() && !unfinished_; waited.pop_front()) evaluate(std::move(waited.front()));
    put_back(std::move(waited));
  }
  // Removes and returns one request that has waited for a node since `then` or earlier.
  std::optional<TakenRequest> pop_overdue(Instant then);
  // If the transaction was a part of the end of a session, `evaluate` gets the request that ends more of it.
  template <class Evaluate>
  void on_applied(Zxid zxid, Evaluate evaluate) {
    auto ending = holds_.part_applied(zxid);
    if (!ending) return;
    const SessionId session = ending->close.get().session;
    evaluate(std::move(ending->close));
    if (!holds_.wait_on(session, ending->behind)) put_back(std::move(ending->behind));
  }

  size_t backlog() const { return ready_.size() + (unfinished_ ? 1 : 0); }
  size_t held() const { return holds_.size(); }

 private:
  void put_back(std::deque<TakenRequest> requests);

  uint64_t arrivals_ = 0;
  std::optional<TakenRequest> unfinished_;
  std::deque<TakenRequest> ready_;
  Holds holds_;
};

}  // namespace conclave::replica
