// The sessions that wait for each lock, in order of arrival (CH-50), and whose turn it is. Pure: the lock itself is in
// the replicated state.
//
//   Q1  A lock is offered to the first in the queue, and if that is a reader, also to the readers directly after it. A
//       session that is offered the lock keeps its place until it has the lock, gives up, or times out.
//   Q2  No overtaking: a request that conflicts with an earlier one in the queue, or with an offer, is refused.
//   Q3  No session waits for a lock that it could have: every call that changes a queue offers the lock before it
//       returns, and so does lock_changed() when the lock itself changes.
//   Q4  No call looks at more than the first kWindow waiters of a queue. Readers further back are offered the lock as
//       the queue moves up, and a request that may not have a place among the first is refused.
#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/btree_map.h"
#include "base/time.h"
#include "base/work/budget.h"
#include "env/memory.h"
#include "state/lock/lock.h"

namespace conclave::frontend::chubby {

struct Waiter {
  state::LockHolder holder;
  state::LockMode mode = state::LockMode::exclusive;
  uint64_t call = 0;       // that is answered when it is offered the lock; then the one by which it takes it
  uint64_t arrival = 0;    // counts the waiters of all locks
  uint64_t gives_way = 0;  // to a deadlock: the larger number is that of who came later. 0: it does not
  bool stands_by = false;  // in an election
  bool offered = false;
  Instant until{0};  // valid once offered
  // 0: none.
  uint64_t unanswered() const { return offered ? 0 : call; }
};

// Where the queue sees the lock, and tells whose turn it is. Neither method calls the queue.
class LockDesk {
 public:
  // Would it be granted the lock now?
  virtual bool is_free_for(std::string_view path, const Waiter& waiter) const = 0;
  // Answers its call. Gives the end of the time in which it may take the lock, or nothing if its client is
  // disconnected: then it loses its turn at the next drop_late().
  virtual std::optional<Instant> offer(const Waiter& waiter) = 0;

 protected:
  ~LockDesk() = default;
};

class LockQueue {
 public:
  static constexpr size_t kWindow = 256;
  using Line = std::list<Waiter>;
  using Lines = absl::btree_map<std::string, Line, std::less<>>;  // by path

  LockQueue(LockDesk& desk, env::Memory& memory) : desk_(desk), memory_(memory, env::Use::watches) {}

  // Waits, or waits again in its old place. Gives the call that it waited with before, 0: none.
  uint64_t wait(std::string_view path, state::LockHolder holder, state::LockMode mode, uint64_t call,
                bool gives_way = false, bool stands_by = false);
  // It has the lock, or gives up. Gives the call that it waits with, 0: none.
  uint64_t leave(std::string_view path, state::LockHolder holder);
  // Removes the entry of the session that waits with this call, was offered the lock by it or takes it by it. Returns
  // the call to answer, 0: none.
  uint64_t cancel(SessionId session, uint64_t call);
  // The present waiters are offered nothing any more, and leave one by one through take_orphan().
  void node_deleted(std::string_view path);
  std::optional<Waiter> take_orphan();
  // Those who let their time pass leave. Returns false if the budget was not enough.
  bool drop_late(Instant now, Budget& budget);
  // Somebody has the lock, or has it no longer, or its lock-delay is over.
  void lock_changed(std::string_view path);

  // May this one try to take the lock now, by this call (Q2)?
  bool may_try(std::string_view path, state::LockHolder holder, state::LockMode mode, uint64_t call);

  const Line* waiting(std::string_view path) const;
  const Lines& lines() const { return lines_; }
  size_t size() const { return places_.size(); }
  // Returns the sessions with a wait that may be ended to resolve a deadlock.
  const absl::btree_map<SessionId, size_t>& giving_way() const { return giving_way_; }
  // Calls `visit(const std::string& path)` for each lock that the session waits for.
  template <class Visit>
  void for_each_wait(SessionId session, Visit visit) const {
    auto place = places_.lower_bound({{session, 0}, ""});
    for (; place != places_.end() && place->first.first.session == session; ++place) visit(place->first.second);
  }

  template <class Disposal>
  void dispose(Disposal& disposal) {
    disposal.take(lines_);
    disposal.take(places_);
    disposal.take(calls_);
  }

 private:
  using Place = std::pair<state::LockHolder, std::string>;  // and the path

  static size_t bytes_of_waiter(std::string_view path) { return 320 + 3 * path.size(); }
  // The one way to change a line, so that nobody forgets Q3.
  template <class How>
  auto change(std::string_view path, How how, bool offers = true);
  void serve(std::string_view path, Line& line);
  Waiter remove(const Place& place, bool offers = true);
  void set_gives_way(Waiter& waiter, uint64_t number);
  void set_call(std::string_view path, Waiter& waiter, uint64_t call);

  LockDesk& desk_;
  env::Reservation memory_;
  uint64_t came_ = 0;                                             // who give way, so far
  Lines lines_;                                                   // no empty ones
  absl::btree_map<std::pair<SessionId, uint64_t>, Place> calls_;  // of every waiter: where it is
  absl::btree_map<Place, Line::iterator> places_;
  absl::btree_map<SessionId, size_t> giving_way_;  // how many of its waits do
  std::deque<std::pair<Instant, Place>> offers_;   // by their ends; some have left or were offered the lock again
  absl::btree_map<std::string, uint64_t, std::less<>> deleted_;  // the last arrival before the node was deleted
  uint64_t arrivals_ = 0;
};

}  // namespace conclave::frontend::chubby
