// Calls that wait for the turn of their tenant, in the order of each session. KeepAlives and lease requests are no
// calls, and never come here. A session has no more calls here than it may have unanswered. Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "frontend/chubby/parts.h"

namespace conclave::frontend::chubby {

class Throttle : private Parts {
 public:
  // `go_on` gets each call when it has its turn.
  Throttle(const Parts& parts, std::function<void(const AskedPtr&)> go_on) : Parts(parts), go_on_(std::move(go_on)) {}
  ~Throttle();
  Throttle(const Throttle&) = delete;
  Throttle& operator=(const Throttle&) = delete;

  // REQUIRES: the server has tenants.
  void take(const AskedPtr& asked);
  // Takes out an AwaitLock. False: it is not here.
  bool cancel(SessionId session, uint64_t number);
  void session_ended(SessionId session);

 private:
  struct Turn {
    std::optional<tenants::Demand> demand;  // nothing: the call is free
    Instant at;
  };
  struct Queue {
    std::deque<AskedPtr> calls;
    std::optional<Turn> first;  // of the first of them, once it is asked for
    env::TimerId timer = 0;
  };

  Turn ask_turn(const Asked& asked);
  std::string_view path_of(const Asked& asked) const;
  void pass(const AskedPtr& asked, const Turn& turn);
  // Passes what is due, and waits for the rest.
  void drain(SessionId session);

  const std::function<void(const AskedPtr&)> go_on_;
  std::map<SessionId, Queue> queues_;
};

}  // namespace conclave::frontend::chubby
