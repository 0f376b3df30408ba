// The calls for locks (CH-50), and the queues of waiting sessions. The locks themselves are in the replicated state.
// Loop thread only.
//
//   L1  Only the state grants a lock: an offer from the queue is not a grant.
//   L2  The holder of a lock gets an event when others request it or wait for it, if its handle asked for that (CH-40).
//   L3  If sessions wait for each other in a cycle, the most recent wait in it that may be ended is ended, soon
//       (TP-11).
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "frontend/chubby/locks/conflicts.h"
#include "frontend/chubby/locks/evictions.h"
#include "frontend/chubby/locks/lock_queue.h"
#include "frontend/chubby/parts.h"
#include "wire/chubby/waits.h"

namespace conclave::frontend::chubby {

class Locks final : private LockDesk, private Parts {
 public:
  explicit Locks(const Parts& parts) : Parts(parts) {}

  // --- calls
  void acquire(const AskedPtr& asked);
  void await(const AskedPtr& asked);
  void release(const AskedPtr& asked);
  void check_sequencer(const AskedPtr& asked);
  void list(const AskedPtr& asked);
  void evict(const AskedPtr& asked) { evictions_.evict(asked); }
  // Gives up the wait that began with this call, or the turn that it gave. Other calls are answered as usual.
  void cancel(SessionId session, uint64_t call);

  // --- handles
  bool is_held_by(std::string_view path, state::LockHolder holder) const;
  // Returns whether the handle could take a lock that is held or awaited. Its reads are not cacheable then, because the
  // next acquisition would have to wait for the cache of a contender that has failed.
  bool may_contend(const Handle& handle) const;
  // It waits no longer for the lock of its node.
  void handle_closed(std::string_view path, state::LockHolder holder);
  // Presented to this master. If it has the lock it may not know of those who wait.
  void handle_is_back(std::string_view path, state::LockHolder holder);

  // --- the state has changed
  void lock_changed(std::string_view path);
  void node_deleted(std::string_view path);
  void on_tick(Instant now);

  const LockQueue& queue() const { return queue_; }
  void dispose(Disposal& disposal) { queue_.dispose(disposal); }

 private:
  // LockDesk
  bool is_free_for(std::string_view path, const Waiter& waiter) const override;
  std::optional<Instant> offer(const Waiter& waiter) override;

  void turned_away(const AskedPtr& asked);
  void acquired(const Asked& asked, const std::string& path);
  void answer_sequencer(const Asked& asked);
  void answer_list(const Asked& asked);
  // If others wait for the lock: of those who waited before it was the holder, or before it was back.
  void tell_holders_of_waiters(std::string_view path);
  env::Progress remove_waiters(Budget& budget);
  void end_deadlocks();
  std::set<std::string_view> locks_near_ending_waits() const;
  std::vector<wire::WaitLine> who_waits(const std::set<std::string_view>& paths) const;

  Instant next_look_{0};  // for deadlocks
  Conflicts conflicts_{*this};
  Evictions evictions_{*this};
  LockQueue queue_{*this, executor_.memory()};
  env::Job job_{executor_, "removing lock waiters", [this](Budget& budget) { return remove_waiters(budget); }};
};

}  // namespace conclave::frontend::chubby
