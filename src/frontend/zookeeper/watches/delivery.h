// Delivers the watch events of each transaction, and removes the watches of closed connections, in slices. Loop thread
// only.
//
// Invariants:
//   D1  At most one transaction has events that wait. The replica is asked to pause meanwhile; if it applies another
//       one all the same, they are delivered at once.
//   D2  After catch_up() a watcher has been told of all events, and those that wait do not fire watches that it sets
//       later. Its connection calls that before each reply, so that no reply overtakes an event (ZK-07).
//   D3  Catching up copies all waiting events at once. So a watcher's next request waits while memory is short, or
//       while other watchers have used up the turn.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "absl/container/flat_hash_set.h"
#include "base/bytes.h"
#include "env/jobs.h"
#include "frontend/zookeeper/watches/watch_manager.h"
#include "state/service/service.h"

namespace conclave::frontend::zookeeper {

class Delivery {
 public:
  class Host {
   public:
    virtual ~Host() = default;
    // `acl`: of the node. The watcher's connection may be gone. It must not call the Delivery.
    virtual void tell_watcher(WatcherId watcher, BytesView frame, const state::Acl& acl) = 0;
    virtual void pause_applying(bool is_paused) = 0;
  };

  // All outlive *this.
  Delivery(env::Executor& executor, WatchManager& watches, Host& host)
      : jobs_(executor.jobs()),
        watches_(watches),
        host_(host),
        job_(
            executor, "delivering ZooKeeper watch events", [this](Budget& budget) { return work(budget); },
            env::Lane::events) {}

  void on_applied(const state::Applied& applied) {
    if (watches_.path_count() > 0 || is_busy()) begin(applied);
  }
  bool is_busy() const { return !waiting_.empty(); }
  void catch_up(WatcherId watcher) {
    if (is_busy()) [[unlikely]] {
      deliver_waiting_to(watcher);
    }
  }
  // Likewise before a request is taken. Returns false if the request must wait (D3).
  bool try_catch_up(WatcherId watcher, bool lacks_memory) {
    return !is_busy() || try_deliver_to(watcher, lacks_memory);
  }
  // Removes its watches: a few at once, the others later.
  void forget(WatcherId watcher);

 private:
  struct Event {
    WatchEvent kind;
    std::string path;
    std::shared_ptr<const state::Acl> acl;
  };

  void begin(const state::Applied& applied);
  env::Progress work(Budget& budget);
  // Both return false if the budget was not enough.
  bool deliver_waiting(Budget& budget);
  bool deliver(WatchEvent kind, std::string_view path, const state::Acl& acl, Budget& budget);
  void deliver_waiting_to(WatcherId watcher);
  bool try_deliver_to(WatcherId watcher, bool lacks_memory);
  BytesView frame_of(WatchEvent kind, std::string_view path);

  env::Jobs& jobs_;
  WatchManager& watches_;
  Host& host_;
  Zxid zxid_;
  std::deque<Event> waiting_;
  WatcherId next_ = 0;                        // those below it have been told of the first event
  absl::flat_hash_set<WatcherId> caught_up_;  // never iterated
  size_t catch_up_work_ = 0;                  // since the last step of the job
  std::deque<WatcherId> forgotten_;
  Bytes frame_;  // kept for its capacity
  env::Job job_;
};

}  // namespace conclave::frontend::zookeeper
