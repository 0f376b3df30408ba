// The calls of Chubby's clients (CH-45 … CH-51): dispatches each, in order, to the part that carries it out. Loop
// thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <map>

#include "absl/container/btree_map.h"
#include "frontend/chubby/calls/admission.h"
#include "frontend/chubby/calls/handle_calls.h"
#include "frontend/chubby/calls/node_calls.h"
#include "frontend/chubby/calls/open_calls.h"
#include "frontend/chubby/calls/promise_calls.h"
#include "frontend/chubby/calls/session_calls.h"
#include "frontend/chubby/calls/throttle.h"
#include "frontend/chubby/locks/locks.h"
#include "frontend/chubby/parts.h"

namespace conclave::frontend::chubby {

class Calls : private Parts {
 public:
  explicit Calls(const Parts& parts) : Parts(parts) {}

  void take(SessionId session, wire::Call call);
  void cancel(SessionId session, uint64_t number);

  // These have to know of other events, too.
  Locks& locks() { return locks_; }
  const Locks& locks() const { return locks_; }
  HandleCalls& handles() { return handle_calls_; }
  SessionCalls& sessions() { return session_calls_; }
  Admission& admission() { return admission_; }
  Throttle& throttle() { return throttle_; }

 private:
  // A Reopen or Prepare that takes several turns, and the calls that its session has sent since.
  struct LongCall {
    std::deque<AskedPtr> calls;
    // The part of the first call that is done.
    wire::Reply reopened = {};
    state::PrepareRequest prepared = {};
  };

  bool is_decision(const Asked& asked);
  void begin_or_defer(const AskedPtr& asked);
  void begin(const AskedPtr& asked);
  void dispatch(const AskedPtr& asked);
  // Until it is known what became of all that the session asked for under former masterships.
  void defer(const AskedPtr& asked);
  void go_on(SessionId session);
  void begin_deferred_decisions(SessionId session);
  void begin_long_call(const AskedPtr& asked);
  // Returns true when the call is answered or proposed.
  bool step(const AskedPtr& asked, LongCall& so_far, Budget& budget);
  env::Progress continue_long_calls(Budget& budget);

  Admission admission_{executor_.memory(), settings_.limits};
  Locks locks_{*this};
  OpenCalls open_calls_{*this, locks_};
  HandleCalls handle_calls_{*this, locks_};
  NodeCalls node_calls_{*this, locks_};
  SessionCalls session_calls_{*this};
  PromiseCalls promise_calls_{*this};
  Throttle throttle_{*this, [this](const AskedPtr& asked) { begin_or_defer(asked); }};
  absl::btree_map<SessionId, std::deque<AskedPtr>> deferred_;  // in their order
  std::map<SessionId, LongCall> long_calls_;
  env::Job job_{executor_, "reading long lock service calls",
                [this](Budget& budget) { return continue_long_calls(budget); }};
};

}  // namespace conclave::frontend::chubby
