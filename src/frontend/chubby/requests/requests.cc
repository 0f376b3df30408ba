#include "frontend/chubby/requests/requests.h"

#include <utility>

#include "base/probe.h"
#include "wire/chubby/sequencer.h"

namespace conclave::frontend::chubby {

Requests::Requests(replica::ReplicaPort& replica, const Sessions& sessions, ReadBarrier& barrier, Replies& replies,
                   Unsettled& unsettled, Epoch epoch)
    : replica_(replica),
      sessions_(sessions),
      barrier_(barrier),
      replies_(replies),
      unsettled_(unsettled),
      epoch_(epoch) {}

void Requests::confirm(const AskedPtr& asked, Task then) {
  barrier_.after([this, session = asked->session, then = std::move(then)](Instant, Budget& budget) mutable {
    const uint64_t before = replies_.work();
    if (sessions_.contains(session)) then();
    budget.spend(replies_.work() - before);
  });
}

state::Request Requests::request_of(const Asked& asked, state::RequestBody body) const {
  return {.session = asked.session,
          .identities = sessions_.at(asked.session).identities,
          .body = std::move(body),
          .guard = std::nullopt,
          .call = {}};
}

void Requests::propose(const AskedPtr& asked, state::RequestBody body, std::optional<state::Guard> guard, Done done) {
  state::Request request = request_of(*asked, std::move(body));
  request.guard = std::move(guard);
  if (const std::string& text = asked->call.sequencer(); !text.empty()) {
    const auto sequencer = Sequencer::parse(text).value_or(Sequencer{.path = "/"});  // never valid
    if (!request.guard) request.guard.emplace();
    request.guard->lock = {sequencer.path, Zxid(sequencer.generation)};
  }
  if (!decides(request)) {
    request.call = {.number = asked->call.number(), .answered_below = asked->call.answered_below()};
  }
  replica_.submit(std::move(request), [this, life = alive_.watch(), settled = unsettled_.began(asked->session, epoch_),
                                       asked, done = std::move(done)](const replica::Reply& reply) mutable {
    settled();  // also behind the end of the mastership
    if (life.expired()) return;
    if (reply.outcome.code != state::Code::call_done) return done(reply.outcome);
    CONCLAVE_PROBE("chubby.call-done-before");
    if (const state::Outcome* const before = done_before(*asked)) return done(state::Outcome(*before));
    replies_.answer(*asked, wire::BAD_ARGUMENT,
                    "duplicate call: the client has already acknowledged the reply to this call");
  });
}

void Requests::propose_unnumbered(const AskedPtr& asked, state::RequestBody body, Done done) {
  replica_.submit(request_of(*asked, std::move(body)),
                  alive_.guard([done = std::move(done)](const replica::Reply& reply) mutable { done(reply.outcome); }));
}

const state::Outcome* Requests::done_before(const Asked& asked) const {
  const state::CallReply* const kept = replica_.state().call_reply(asked.session, asked.call.number());
  return kept == nullptr ? nullptr : &kept->outcome;
}

void Requests::when_settled(SessionId session, Task then) {
  unsettled_.after(session, epoch_, alive_.guard(std::move(then)));
}

}  // namespace conclave::frontend::chubby
