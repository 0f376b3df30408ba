// The gate before the log: may this change be made now, or does a client still rely on the old state? All clients that
// may have cached a name drop it before it changes (CH-57). They are told in slices. Loop thread only.
//
// Invariants:
//   H3  Nothing that may be cached is changed until every session of earlier masters has acknowledged the fail-over, or
//       has ended (CH-77, step 6).
#pragma once

#include <deque>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_set.h"
#include "base/alive.h"
#include "env/jobs.h"
#include "frontend/chubby/disposal.h"
#include "frontend/chubby/gate/cache_table.h"
#include "frontend/chubby/gate/fail_over.h"
#include "frontend/chubby/session.h"
#include "replica/replica_port.h"

namespace conclave::frontend::chubby {

class Gate {
 public:
  // Tells a session, which may have ended, to drop a name.
  using Invalidate = std::function<void(SessionId id, std::string path)>;

  // `cached_max`: names that one session may have cached.
  Gate(env::Executor& executor, replica::ReplicaPort& replica, const Sessions& sessions, FailOverSteps& steps,
       size_t cached_max, Invalidate invalidate);

  // The session is that of an earlier master. After the last of these, call begin() once.
  void take_over(SessionId id) { unaware_.insert(id); }
  void begin();

  // Returns whether the change is made now. If not, it is held under this ticket until its names are dropped.
  bool admit(const state::Transaction& txn, uint64_t ticket);
  // The session has dropped these names, and knows of the fail-over or not.
  void acted_on(SessionId id, const std::vector<std::string>& dropped, bool fail_over);
  void ended(SessionId id);
  void applied(Zxid zxid) { cache_.applied(zxid); }

  // May the session keep what a reply says of the name from now on? Then the name is entered for it.
  bool let_cache(SessionId id, std::string_view path, state::NodeKind kind);
  bool let_cache_absence(SessionId id, std::string_view path);

  size_t cached_by(SessionId id) const { return cache_.cached_by(id); }
  size_t cached_names() const { return cache_.names(); }
  size_t closed_names() const { return cache_.closed(); }  // not cacheable now
  size_t held_changes() const { return cache_.held(); }
  size_t fail_overs_pending() const { return unaware_.size(); }
  void dispose(Disposal& disposal) { cache_.dispose(disposal); }

 private:
  // The search for the cached nodes whose access lists name a list of principals that is about to change (AP-04).
  struct Search {
    uint64_t ticket = 0;
    std::set<std::string, std::less<>> lists;
    std::string last_name = {};
  };

  void open();
  env::Progress work(Budget& budget);
  void search_next();
  void release(uint64_t ticket);
  bool concerns_cachers(const state::FactBody& fact) const;
  bool is_ours(std::string_view path) const;
  std::string_view record_at(std::string_view path) const;  // what a file holds that may be one; empty: it is none
  bool is_list_closed(std::string_view path) const;
  const state::Service& state() const { return replica_.state(); }

  env::Executor& executor_;
  replica::ReplicaPort& replica_;
  const Sessions& sessions_;
  FailOverSteps& steps_;
  const size_t cached_max_;
  const Invalidate invalidate_;
  CacheTable cache_;
  std::deque<SessionId> ended_;  // their names are not all dropped yet
  std::deque<Search> searches_;
  absl::btree_map<uint64_t, Search> searched_;       // by ticket, until it is released
  std::set<std::string, std::less<>> unused_lists_;  // were searched for, and no cached node names them
  std::deque<uint64_t> ready_;                       // tickets
  absl::btree_set<SessionId> unaware_;               // of the fail-over
  bool open_ = false;                                // H3 holds for all sessions
  bool has_begun_ = false;
  env::Job job_;
  Alive alive_;
};

}  // namespace conclave::frontend::chubby
