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
  // A Reopen that takes several turns, and the calls that its session has sent since.
  struct Reopening {
    std::deque<AskedPtr> calls;
    wire::Reply reply;  // to the first of them, so far
  };

  bool is_decision(const Asked& asked);
  void begin_or_defer(const AskedPtr& asked);
  void begin(const AskedPtr& asked);
  void dispatch(const AskedPtr& asked);
  // Until it is known what became of all that the session asked for under former masterships.
  void defer(const AskedPtr& asked);
  void go_on(SessionId session);
  void reopen(const AskedPtr& asked);
  env::Progress go_on_reopening(Budget& budget);

  Admission admission_{executor_.memory(), settings_.limits};
  Locks locks_{*this};
  OpenCalls open_calls_{*this, locks_};
  HandleCalls handle_calls_{*this, locks_};
  NodeCalls node_calls_{*this, locks_};
  SessionCalls session_calls_{*this};
  PromiseCalls promise_calls_{*this};
  Throttle throttle_{*this, [this](const AskedPtr& asked) { begin_or_defer(asked); }};
  absl::btree_map<SessionId, std::deque<AskedPtr>> deferred_;  // in their order
  std::map<SessionId, Reopening> reopening_;
  env::Job job_{executor_, "reopening handles", [this](Budget& budget) { return go_on_reopening(budget); }};
};

}  // namespace conclave::frontend::chubby
