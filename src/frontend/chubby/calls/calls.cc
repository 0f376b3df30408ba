#include "frontend/chubby/calls/calls.h"

#include <utility>

#include "base/probe.h"
#include "commit/record.h"
#include "frontend/chubby/costs.h"
#include "wire/chubby/sequencer.h"

namespace conclave::frontend::chubby {

void Calls::take(SessionId session, wire::Call call) {
  const uint64_t number = call.number();
  // Sent again, and under way: the answer goes to where the client is now.
  if (replies_.is_expected(session, number)) return;
  const auto asked = std::make_shared<Asked>();
  asked->session = session;
  asked->call = std::move(call);
  const bool is_only_call = replies_.in_progress(session) == 0;
  const bool has_room = replies_.expect(session, asked->call);
  if (asked->call.epoch() != epoch_.value) return replies_.answer(*asked, wire::WRONG_EPOCH);
  if (!has_room) return replies_.answer(*asked, wire::BUSY);
  if (number == 0 || asked->call.answered_below() > number) {
    return replies_.answer(*asked, wire::BAD_ARGUMENT,
                           "protocol error: the call number is 0 or was already acknowledged");
  }
  if (!admission_.admit(*asked, is_only_call, is_decision(*asked))) return replies_.answer(*asked, wire::BUSY);
  if (settings_.tenants != nullptr) return throttle_.take(asked);
  begin_or_defer(asked);
}

// The same test as state::decides(), before there is a request.
bool Calls::is_decision(const Asked& asked) {
  const wire::SetContents& set = asked.call.set_contents();
  if (set.generation() == 0) return asked.call.has_decide();
  const Handle* const handle = handles_.find(asked.session, set.handle());
  return handle != nullptr && commit::is_record(handle->path, set.contents());
}

void Calls::begin_or_defer(const AskedPtr& asked) {
  // A decision never waits, because the unsettled request may be waiting for it.
  if (may_change(asked->call) && !requests_.is_settled(asked->session) && !is_decision(*asked)) return defer(asked);
  begin(asked);
}

void Calls::defer(const AskedPtr& asked) {
  CONCLAVE_PROBE("chubby.call-waits-for-a-former-one");
  auto& waiting = deferred_[asked->session];
  waiting.push_back(asked);
  if (waiting.size() > 1) return;
  requests_.when_settled(asked->session, [this, session = asked->session] { go_on(session); });
}

void Calls::go_on(SessionId session) {
  auto waiting = deferred_.extract(session);
  if (waiting.empty()) return;
  for (const AskedPtr& asked : waiting.mapped()) {
    if (sessions_.contains(session)) begin(asked);
  }
}

// The write of a transaction record is known as a decision only once its handle has been reopened.
void Calls::begin_deferred_decisions(SessionId session) {
  const auto deferred = deferred_.find(session);
  if (deferred == deferred_.end()) return;
  std::erase_if(deferred->second, [this](const AskedPtr& asked) {
    if (!is_decision(*asked)) return false;
    begin(asked);
    return true;
  });
}

void Calls::cancel(SessionId session, uint64_t number) {
  if (throttle_.cancel(session, number)) return replies_.answer(session, number, wire::CANCELLED);
  const auto is_cancelled = [number](const AskedPtr& asked) {
    return asked->call.number() == number && asked->call.has_await_lock();
  };
  size_t erased = 0;
  if (const auto at = deferred_.find(session); at != deferred_.end()) erased += std::erase_if(at->second, is_cancelled);
  if (const auto at = long_calls_.find(session); at != long_calls_.end()) {
    erased += std::erase_if(at->second.calls, is_cancelled);
  }
  if (erased > 0) return replies_.answer(session, number, wire::CANCELLED);
  locks_.cancel(session, number);
}

void Calls::begin(const AskedPtr& asked) {
  if (const auto at = long_calls_.find(asked->session); at != long_calls_.end())
    return at->second.calls.push_back(asked);
  dispatch(asked);
}

void Calls::begin_long_call(const AskedPtr& asked) {
  LongCall so_far;
  if (executor_.jobs().within_turn([&](Budget& budget) { return step(asked, so_far, budget); })) return;
  so_far.calls.push_back(asked);
  long_calls_[asked->session] = std::move(so_far);
  job_.wake();
}

bool Calls::step(const AskedPtr& asked, LongCall& so_far, Budget& budget) {
  return asked->call.has_reopen() ? handle_calls_.reopen(*asked, &so_far.reopened, budget)
                                  : promise_calls_.prepare(asked, &so_far.prepared, budget);
}

env::Progress Calls::continue_long_calls(Budget& budget) {
  for (; !long_calls_.empty() && !budget.is_spent(); budget.spend(kSubmitCost)) {
    auto& [session, so_far] = *long_calls_.begin();
    if (so_far.calls.empty() || !sessions_.contains(session)) {
      long_calls_.erase(long_calls_.begin());
      continue;
    }
    const AskedPtr asked = so_far.calls.front();
    const bool is_long = asked->call.has_reopen() || asked->call.has_prepare();
    if (is_long && !step(asked, so_far, budget)) break;
    so_far.calls.pop_front();
    so_far.prepared = {};
    if (asked->call.has_reopen()) begin_deferred_decisions(session);
    if (!is_long) dispatch(asked);
  }
  return env::done_if(long_calls_.empty());
}

void Calls::dispatch(const AskedPtr& asked) {
  // The sequencer of a shared lock stays valid after its holder has left, as long as there is another reader.
  if (const auto guard = Sequencer::parse(asked->call.sequencer()); guard && !guard->exclusive)
    return replies_.answer(*asked, wire::BAD_ARGUMENT, "only an exclusive lock can guard a write");
  switch (asked->call.body_case()) {
    case wire::Call::kOpen:
      return open_calls_.open(asked);
    case wire::Call::kReopen:
    case wire::Call::kPrepare:
      return begin_long_call(asked);
    case wire::Call::kClose:
      return handle_calls_.close(asked);
    case wire::Call::kGetContents:
      return node_calls_.get_contents(asked);
    case wire::Call::kGetStat:
      return node_calls_.get_stat(asked);
    case wire::Call::kReadDirectory:
      return node_calls_.read_directory(asked);
    case wire::Call::kSetContents:
      return node_calls_.set_contents(asked);
    case wire::Call::kSetAcl:
      return node_calls_.set_acl(asked);
    case wire::Call::kDelete:
      return node_calls_.remove(asked);
    case wire::Call::kAcquire:
      return locks_.acquire(asked);
    case wire::Call::kAwaitLock:
      return locks_.await(asked);
    case wire::Call::kRelease:
      return locks_.release(asked);
    case wire::Call::kCheckSequencer:
      return locks_.check_sequencer(asked);
    case wire::Call::kEvict:
      return locks_.evict(asked);
    case wire::Call::kListLocks:
      return locks_.list(asked);
    case wire::Call::kEndSession:
      return session_calls_.end(asked);
    case wire::Call::kListSessions:
      return session_calls_.list(asked);
    case wire::Call::kDecide:
      return promise_calls_.decide(asked);
    case wire::Call::kListPromises:
      return promise_calls_.list(asked);
    case wire::Call::BODY_NOT_SET:
      return replies_.answer(*asked, wire::BAD_ARGUMENT, std::string(wire::kUnknownCallRefusal));
  }
}

}  // namespace conclave::frontend::chubby
