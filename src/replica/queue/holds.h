// The part of RequestQueue that keeps requests which may not be carried out yet, each with the requests that must not
// overtake it. Loop thread only.
//
//   M5  A request that the gate or a prepared transaction holds back delays the later requests of its line, in order,
//       and no others.
//   M6  While a session ends in several transactions, its requests wait until it has ended.
//   M7  When a client's return is granted, held requests of its session are dropped and never done: the client was
//       told that its connection broke, and continues without them. Exceptions are requests that are not left behind
//       (line.h), and a membership change in progress.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "env/clock.h"
#include "replica/queue/line.h"
#include "replica/queue/taken_request.h"
#include "state/txn/transaction.h"

namespace conclave::replica {

class Holds {
 public:
  explicit Holds(const env::Clock& clock) : clock_(clock) {}

  void clear();

  // Takes the request and returns true, if it has to wait behind one that is held or for the end of its session.
  bool keep_behind(TakenRequest& taken);

  // The ticket of the next request that is held.
  uint64_t next_ticket() const { return last_ticket_ + 1; }
  // Holds the request until its ticket is released, or until the node `until_gone` is deleted if that is not empty.
  // REQUIRES: keep_behind() has not taken it.
  void hold(TakenRequest&& taken, const std::string& until_gone);
  bool any_until_gone() const { return !until_gone_.empty(); }

  // Each of these three removes and returns held requests, each followed by those that waited behind it.
  std::deque<TakenRequest> release(uint64_t ticket);
  // Those that waited for a node which the transaction deletes.
  std::deque<TakenRequest> deleted_by(const state::Transaction& txn);
  // At most one that has waited for a node since `then` or earlier.
  std::deque<TakenRequest> waited_since(Instant then);

  // Removes and returns the requests that M7 drops.
  std::vector<TakenRequest> leave_behind(SessionId session);

  // `close` has ended a part of its session with the transaction `part`.
  void session_ends(TakenRequest&& close, Zxid part);
  struct Ending {
    TakenRequest close;  // It is evaluated again to end more of the session.
    std::deque<TakenRequest> behind;
  };
  // Removes and returns the ending that waited for this transaction to be applied, if there is one.
  std::optional<Ending> part_applied(Zxid part);
  // Takes the requests and returns true, if the session is still ending.
  bool wait_on(SessionId session, std::deque<TakenRequest>& behind);

  size_t size() const;

 private:
  struct Behind {
    uint64_t first = 0;  // the ticket that the others wait for
    std::deque<TakenRequest> others;
  };

  void forget(uint64_t ticket);
  TakenRequest&& waiting(TakenRequest& taken) const;

  const env::Clock& clock_;
  uint64_t last_ticket_ = 0;
  std::map<uint64_t, TakenRequest> held_;                                 // by ticket
  std::map<std::string, std::vector<uint64_t>, std::less<>> until_gone_;  // tickets, by node
  std::map<Line, Behind> behind_;                                         // of lines with something held
  std::map<SessionId, Ending> endings_;
  std::map<Zxid, SessionId> ending_parts_;  // Each ending session has one unapplied part.
};

}  // namespace conclave::replica
