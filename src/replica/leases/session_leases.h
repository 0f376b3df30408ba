// The master's view of which sessions are alive: a deadline per session, postponed by every sign of life of its client
// that the session's owner reports. Only a new time-out or shorten() brings a deadline nearer; expiry itself is a fact
// in the log, made by the caller. Pure.
//
// A new master, and one whose process was stopped, gives every session its whole timeout again (B48), since no lease
// could be renewed meanwhile.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "base/ids.h"
#include "base/time.h"
#include "base/work/budget.h"

namespace conclave::replica {

class SessionLeases {
 public:
  static constexpr size_t kChecksMax = 1000;

  // `slack` is added to each timeout: the time a sign of life may take to reach the master.
  explicit SessionLeases(Duration slack) : slack_(slack) {}

  void clear();
  // Removes some sessions, and returns true when none is left.
  bool clear_some(Budget& budget);
  // REQUIRES: not known. `by_word_only`: its requests are no signs of life. What waits for the client of a session to
  // act on what it was told must not wait for longer because it goes on asking (CH-69).
  void add(SessionId session, int64_t timeout_ms, Instant now, bool by_word_only = false);
  // Brings the deadline forward, until the next heartbeat. REQUIRES: the session is known.
  void shorten(SessionId session, Instant deadline);
  void remove(SessionId session);
  // Its client came back and got another time-out. Nothing happens if there is no such session.
  void renegotiate(SessionId session, int64_t timeout_ms, Instant now);
  // A sign of life of the session's client. False: there is no such session, or expire() has given it.
  bool touch(SessionId session, Instant now);
  // It asked for something.
  void note_request(SessionId session, Instant now);

  // Sessions past their deadline, each given once, in the order of their deadlines. Call it regularly: a gap of more
  // than `gap_max` between two calls counts as standstill and moves every deadline by the gap. One call looks at
  // kChecksMax sessions at most.
  std::vector<SessionId> expire(Instant now, Duration gap_max = Duration::millis(500));

  // Nothing: there is no such session, or expire() has given it.
  std::optional<Instant> deadline(SessionId session) const;

  size_t size() const { return leases_.size(); }

 private:
  struct Lease {
    Duration timeout;
    Instant deadline;
    Instant due;  // where it stands in due_: at or before its deadline
    bool by_word_only;
  };
  struct Due {
    Instant deadline;
    SessionId session;
    friend auto operator<=>(const Due&, const Due&) = default;
  };

  void reschedule(SessionId session, Lease& lease);

  Duration slack_;
  // These are trees because a large hash table or heap stalls the loop when it grows.
  absl::btree_map<SessionId, Lease> leases_;
  absl::btree_set<Due> due_;
  Duration gaps_{0};  // their sum; the times in leases_ and due_ are earlier than the clock's by this much
  Instant last_check_{INT64_MIN};
};

}  // namespace conclave::replica
