// Every request that waits at the master is here, and this class alone decides which one is evaluated next. Loop
// thread only.
//
//   M8  Requests are evaluated in this order:
//       1. A request whose evaluation is unfinished continues.
//       2. The master's own requests follow in their order of arrival, so that no client returns to what has expired.
//       3. The clients' requests follow in their order of arrival. One that was held keeps its place, so a later
//          request, such as the next Prepare, cannot take what it has waited for.
//       Only Priority::immediate is exempt. A sync is no request in this sense: it only waits for a read barrier.
//
// Holds has the rules for requests that may not be carried out yet (M5 to M7).
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "env/clock.h"
#include "replica/queue/holds.h"
#include "replica/queue/taken_request.h"

namespace conclave::replica {

enum class Priority : uint8_t {
  // It never waits, and an unfinished multi starts over after it. This is for rare requests that depend on their place
  // in the log: the start of an epoch, /zookeeper/config, and the next part of the end of a session.
  immediate,
  master,
  client,
};

class RequestQueue {
 public:
  explicit RequestQueue(const env::Clock& clock) : holds_(clock) {}

  void clear();

  // Gives a new request its place in the order.
  void admit(TakenRequest& taken) { taken.arrival = ++arrivals_; }
  // Whether no waiting request goes before a new one of this priority. That one need not be pushed then.
  bool is_next(Priority priority) const;
  // Puts a request at its place. REQUIRES: it was admitted.
  void push(TakenRequest&& taken);
  // Removes the request that is next. REQUIRES: any_ready(), and none is unfinished.
  TakenRequest pop();
  bool any_ready() const { return !ready_.empty(); }
  bool has_own_requests() const { return any_ready() && ready_.begin()->first.priority == Priority::master; }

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
  void on_proposed(const state::Transaction& txn) {
    if (holds_.any_until_gone()) push_all(holds_.deleted_by(txn));
  }
  // Removes and returns one request that has waited for a node since `then` or earlier.
  std::optional<TakenRequest> pop_overdue(Instant then);
  // If the transaction was a part of the end of a session, `evaluate` gets the request that ends more of it, which
  // is immediate.
  template <class Evaluate>
  void on_applied(Zxid zxid, Evaluate evaluate) {
    auto ending = holds_.part_applied(zxid);
    if (!ending) return;
    const SessionId session = ending->close.get().session;
    evaluate(std::move(ending->close));
    if (!holds_.wait_on(session, ending->behind)) push_all(std::move(ending->behind));
  }

  size_t backlog() const { return ready_.size() + (unfinished_ ? 1 : 0); }
  size_t held() const { return holds_.size(); }

 private:
  struct Place {
    Priority priority;
    uint64_t arrival;
    friend auto operator<=>(const Place&, const Place&) = default;
  };

  void push_all(std::deque<TakenRequest> requests);

  uint64_t arrivals_ = 0;
  std::optional<TakenRequest> unfinished_;
  std::map<Place, TakenRequest> ready_;
  Holds holds_;
};

}  // namespace conclave::replica
