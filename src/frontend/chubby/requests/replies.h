// The unanswered calls of each session, and sending their answers. Loop thread only.
//
//   A1  A call is answered once, on the present connection of its client. A second answer, or one for a session that
//       has ended, is dropped.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "base/metrics/call_table.h"
#include "env/clock.h"
#include "frontend/chubby/disposal.h"
#include "frontend/chubby/requests/asked.h"
#include "frontend/chubby/session.h"
#include "frontend/chubby/settings.h"
#include "security/audit/log.h"
#include "state/txn/outcome.h"

namespace conclave::frontend::chubby {

// The message for state::Code::quota_exceeded.
inline constexpr std::string_view kNoRoom =
    "no room for the write: a quota, a tenant's limit, or the cell's limit on memory or disk space has been reached";

// Returns a table for wire::Call::BodyCase and wire::Code.
metrics::CallTable new_call_table();

class Replies {
 public:
  // `log`: gets who opened what; null: nobody wants to know.
  Replies(const env::Clock& clock, const Sessions& sessions, const Limits& limits, metrics::CallTable& counts,
          audit::Log* log = nullptr)
      : clock_(clock), sessions_(sessions), limits_(limits), counts_(counts), log_(log) {}

  // Has this call come before, and no answer yet?
  bool is_expected(SessionId session, uint64_t call) const;
  // Counts its unanswered calls, except those that wait for a lock.
  size_t in_progress(SessionId session) const;
  // It has come. False: the session has as many others as it may have; answer that.
  bool expect(SessionId session, const wire::Call& call);
  void session_ended(SessionId session);

  // Answers BUSY and returns true if memory is too short for an answer of this size. The client then asks again.
  bool is_put_off(SessionId session, uint64_t call, size_t bytes);
  void answer(const Asked& asked, wire::Code code, std::string message = {});
  void answer(const Asked& asked, state::Code code);
  void answer(const Asked& asked, wire::Reply reply);
  void answer(SessionId session, uint64_t call, wire::Code code, std::string message = {});
  // The answer is a frame already, in one or several pieces.
  void answer(SessionId session, uint64_t call, std::span<Bytes> frame, wire::Code code = wire::OK);

  // Calls without an answer.
  size_t size() const;
  // Returns the estimated work of all answers so far, so that a job can charge what its callees have sent.
  uint64_t work() const { return work_; }
  void dispose(Disposal& disposal) { disposal.take(expected_); }

 private:
  struct Begun {
    wire::Call::BodyCase method;
    Instant at;
  };
  // A client may wait long for a lock, and must be able to do everything else meanwhile.
  struct Expected {
    absl::btree_map<uint64_t, Begun> calls;
    absl::btree_set<uint64_t> waits;  // those of them that wait for a lock
  };

  void answer(SessionId session, wire::Reply reply);
  void record_open(const Asked& asked, const wire::Reply& reply) const;

  const env::Clock& clock_;
  const Sessions& sessions_;
  const Limits& limits_;
  metrics::CallTable& counts_;
  audit::Log* const log_;
  absl::btree_map<SessionId, Expected> expected_;
  uint64_t work_ = 0;
  SessionId last_answered_;
};

}  // namespace conclave::frontend::chubby
