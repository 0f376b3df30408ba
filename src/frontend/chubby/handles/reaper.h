// Deletes nodes that live while open when no client has them open any more (CH-23). Loop thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "base/alive.h"
#include "base/task.h"
#include "env/jobs.h"
#include "frontend/chubby/gate/fail_over.h"
#include "frontend/chubby/handles/served_handles.h"
#include "replica/replica_port.h"

namespace conclave::frontend::chubby {

class Reaper {
 public:
  // `grace`: how long a new master waits at most for the handles of before (CH-77, step 9).
  Reaper(env::Executor& executor, replica::ReplicaPort& replica, const ServedHandles& handles, FailOverSteps& steps,
         Epoch epoch, Duration grace);

  void take_over(SessionId session) { absent_.insert(session); }
  // The master knows what earlier ones did.
  void begin(Instant now) { next_review_ = now + grace_; }
  // The session has acknowledged the failover, or has ended. Its handles may be on their way until `handles_due`.
  void settle(SessionId session, Instant handles_due);
  void on_reopen() { quiet_since_.reset(); }
  void on_tick(Instant now);
  // The last handle on this node may be gone.
  void review(const std::string& path, Zxid instance);
  // The lock or the last child of this node may be gone. It can be of any kind.
  void review(const std::string& path);

  // Is the deletion of a node of that name on its way?
  bool is_reaping(const std::string& path) const { return reaping_.contains(path); }
  // Calls `then` when it is settled whether it went; not at all if *this dies before. REQUIRES: is_reaping(path).
  void after(const std::string& path, Task then) { reaping_.at(path).push_back(std::move(then)); }

 private:
  env::Progress review_all(Budget& budget);

  env::Executor& executor_;
  replica::ReplicaPort& replica_;
  const ServedHandles& handles_;
  FailOverSteps& steps_;
  const Epoch epoch_;
  const Duration grace_;
  absl::btree_set<SessionId> absent_;   // of earlier masters, and not settled
  std::optional<Instant> quiet_since_;  // None is absent, and no handle has been presented.
  Instant handles_due_{INT64_MIN};
  bool reaps_ = false;  // who has such nodes open has had the time to say so
  Instant next_review_{INT64_MAX};
  absl::btree_map<std::string, std::vector<Task>> reaping_;  // names, and who waits until it is settled
  std::optional<std::string> last_reviewed_;                 // nothing: no review of all nodes is running
  env::Job job_;
  Alive alive_;
};

}  // namespace conclave::frontend::chubby
