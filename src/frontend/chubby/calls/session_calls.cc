#include "frontend/chubby/calls/session_calls.h"

#include <utility>

#include "frontend/chubby/translate.h"

namespace conclave::frontend::chubby {

void SessionCalls::end(const AskedPtr& asked) {
  ending_[asked->session] = asked->call.number();
  requests_.propose_unnumbered(asked, state::CloseSessionRequest{}, [this, asked](const state::Outcome& outcome) {
    // Done: the session has gone, with its answer.
    if (outcome.code != state::Code::ok) replies_.answer(*asked, outcome.code);
  });
}

void SessionCalls::ended(SessionId session, ClientLink* link) {
  const auto call = ending_.extract(session);
  if (link == nullptr) return;
  wire::ServerMessage message;
  if (!call.empty()) {
    message.mutable_reply()->set_number(call.mapped());
  } else {
    if (settings_.connection_ended) settings_.connection_ended(session, link->peer(), {});
    message.mutable_session_over()->set_reason("the session has expired");
  }
  link->send(message);
  link->finish();
}

void SessionCalls::list(const AskedPtr& asked) {
  requests_.confirm(asked, [this, asked] { answer_list(*asked); });
}

void SessionCalls::answer_list(const Asked& asked) {
  listings_.answer(asked, [this, from = SessionId(INT64_MIN)](wire::Reply& part, Budget& budget) mutable {
    auto next = sessions_.lower_bound(from);
    for (size_t n = 0; next != sessions_.end() && n < Listing::kEntriesOfPart; ++n, ++next) {
      const auto& [id, session] = *next;
      wire::Sessions::Session& entry = *part.mutable_sessions()->add_sessions();
      entry.set_id(id.value);
      if (session.link != nullptr) entry.set_client(session.link->peer());
      entry.set_handles(handles_.count(id));
      entry.set_cached(gate_.cached_by(id));
      entry.set_acknowledged(leases_.acted_on_all(id));
      budget.spend(cost::kUpdate);
    }
    if (next != sessions_.end()) from = next->first;
    return next == sessions_.end();
  });
}

}  // namespace conclave::frontend::chubby
