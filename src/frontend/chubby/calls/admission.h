// Back-pressure for the calls of all sessions. A connection must be read even when memory is short, because calls may
// wait for its next KeepAlive. A call that does not fit is therefore answered BUSY, and its client repeats it. Pure.
//
//   A1  While a change of a session has yet to be repeated, its later changes are answered BUSY too. They would
//       otherwise overtake it, and the state would then refuse it.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "env/memory.h"
#include "frontend/chubby/requests/asked.h"
#include "frontend/chubby/settings.h"

namespace conclave::frontend::chubby {

// Returns whether the call changes something, or depends on the earlier changes of its session. A decision does not
// count, since those may be waiting for it.
bool may_change(const wire::Call& call);

class Admission {
 public:
  Admission(env::Memory& account, const Limits& limits)
      : account_(account), limits_(limits), memory_(std::make_shared<env::Reservation>(account, env::Use::requests)) {}

  // Charges the call to the memory account for its lifetime. Returns false if it must be answered BUSY instead.
  // `is_only_call`: its session has no other call in progress. `is_decision`: it decides a transaction.
  bool admit(Asked& asked, bool is_only_call, bool is_decision);
  void session_ended(SessionId session) { to_repeat_.erase(session); }

 private:
  bool has_room(size_t bytes, bool is_only_call) const;
  bool keep_order(const Asked& asked, bool fits);

  const env::Memory& account_;
  const Limits& limits_;
  const std::shared_ptr<env::Reservation> memory_;                   // calls may outlive the mastership
  absl::btree_map<SessionId, absl::btree_set<uint64_t>> to_repeat_;  // the numbers of changes, for A1
};

}  // namespace conclave::frontend::chubby
