// Which requests take effect in order of arrival: those of one session, at whichever replica (ADR 10). A held request
// delays the later ones of its line (Proposer M5), until its client comes back (M7). Pure.
#pragma once

#include <compare>
#include <optional>
#include <variant>

#include "state/txn/outcome.h"
#include "state/txn/request.h"
#include "state/txn/transaction.h"

namespace conclave::replica {

struct Line {
  SessionId session;  // 0: a release that does not name those that only their replica knows ...
  ReplicaId replica;  // ... which is this one
  friend auto operator<=>(const Line&, const Line&) = default;
};

// Nothing: it waits behind none. What the master itself asks for does not, least of all the end of a session that has
// expired: what is held may wait for just that. Nor does the return of its client, who may have to give up what is
// waited for; nor the opening of a session, nor the deletion of a node that nobody has open, nor a decision that others
// wait for, nor a request to the keyspace, which has no sessions.
inline std::optional<Line> line_of(const state::Request& request, const state::RequestTag& tag) {
  const bool waits_for_none = tag.number == 0 || std::holds_alternative<state::CreateSessionRequest>(request.body) ||
                              std::holds_alternative<state::ResumeSessionRequest>(request.body) ||
                              std::holds_alternative<state::ReapUnopenedRequest>(request.body) ||
                              std::holds_alternative<state::KeysRequest>(request.body) || decides(request);
  if (waits_for_none) return std::nullopt;
  if (request.session != SessionId()) return Line{request.session, ReplicaId()};
  const SessionId local = local_session_of(request);
  return Line{local, local == SessionId() ? tag.replica : ReplicaId()};
}

// The session that a client resumes by this request and outcome; 0: it resumes none. For a session that only its
// replica knows, that replica has checked the password, and the master says that there is none.
inline SessionId back_in(const state::Request& request, state::Code outcome) {
  if (!std::holds_alternative<state::ResumeSessionRequest>(request.body)) return SessionId();
  if (request.session == SessionId()) return local_session_of(request);
  return outcome == state::Code::ok ? request.session : SessionId();
}

// Was it left behind, if its client comes back before it is done? Then nobody waits for it, and it must not be done
// behind what the client sees and does next. Not so the numbered calls of the lock service, whose clients ask again
// until they have an answer; nor the lock of a handle that is closed, which has to be let go of some time.
inline bool is_left_behind(const state::Request& request) {
  return request.call.number == 0 && !std::holds_alternative<state::ReleaseLockRequest>(request.body);
}

}  // namespace conclave::replica
