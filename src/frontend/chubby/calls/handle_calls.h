// Reopen and Close (CH-46): accepts handles of former masters, and closes handles. Loop thread only.
//
//   C1  A handle that was closed in this epoch cannot be reopened in it, whichever master made it (CH-77, step 8).
//   C2  No lock outlives its handle.
#pragma once

#include <deque>
#include <string>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "frontend/chubby/locks/locks.h"
#include "frontend/chubby/parts.h"

namespace conclave::frontend::chubby {

class HandleCalls : private Parts {
 public:
  HandleCalls(const Parts& parts, Locks& locks);

  // Adds the codes of further handles to `reply`. Returns whether the call is answered; if not, call it again.
  bool reopen(const Asked& asked, wire::Reply* reply, Budget& budget);
  void close(const AskedPtr& asked);

  // The session has the lock of this node by some handle (C2).
  void lock_acquired(SessionId session, const std::string& path);
  // All of its handles go, in slices.
  void session_ended(SessionId session);

 private:
  wire::Code reopen(SessionId session, const wire::Handle& presented);
  env::Progress close_ended(Budget& budget);
  bool was_closed(SessionId session, uint64_t handle) const;
  void release(const AskedPtr& asked, std::string path, Zxid instance);

  Locks& locks_;
  absl::btree_map<SessionId, absl::btree_set<uint64_t>> closed_;  // in this epoch, and not made in it
  std::deque<SessionId> ended_;                                   // they may still have handles
  env::Job job_;
};

}  // namespace conclave::frontend::chubby
