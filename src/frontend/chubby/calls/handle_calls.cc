#include "frontend/chubby/calls/handle_calls.h"

#include <utility>

#include "base/probe.h"
#include "frontend/chubby/costs.h"

namespace conclave::frontend::chubby {

HandleCalls::HandleCalls(const Parts& parts, Locks& locks)
    : Parts(parts),
      locks_(locks),
      job_(executor_, "closing the handles of ended sessions", [this](Budget& budget) { return close_ended(budget); }) {
}

bool HandleCalls::was_closed(SessionId session, uint64_t handle) const {
  const auto closed = closed_.find(session);
  return closed != closed_.end() && closed->second.contains(handle);
}

// --- Reopen

bool HandleCalls::reopen(const Asked& asked, wire::Reply* reply, Budget& budget) {
  const auto& presented = asked.call.reopen().handles();
  reaper_.on_reopen();
  for (int n = reply->reopened().codes_size(); n < presented.size(); ++n, budget.spend(5 * cost::kUpdate)) {
    if (budget.is_spent()) return false;
    reply->mutable_reopened()->add_codes(reopen(asked.session, presented[n]));
  }
  replies_.answer(asked, std::exchange(*reply, {}));
  return true;
}

// Its check digits say whether a master of this cell made it (CH-30).
wire::Code HandleCalls::reopen(SessionId session, const wire::Handle& presented) {
  Handle handle = from_wire(presented);
  if (check_digits(state().cell_secret(), session, handle) != presented.check_digits()) return wire::NOT_OPEN;
  if (const Handle* const known = handles_.find(session, handle.number)) {
    return known->valid ? wire::OK : wire::HANDLE_INVALID;
  }
  // Made in this epoch and not known: it was closed.
  if (handle.epoch == epoch_ || was_closed(session, handle.number)) return wire::NOT_OPEN;
  const auto node = state().get(handle.path, state::super_identities());
  handle.valid = node && node->stat.czxid == handle.instance;
  handle.counted = handle.valid && state::lives_while_open(node->kind);
  const wire::Code code = handle.valid ? wire::OK : wire::HANDLE_INVALID;
  if (handles_.count(session) >= settings_.limits.handles_max) return wire::BUSY;
  handle.tenant = tenant_of(session, handle.path);  // whatever its limit is: the client has it already
  const std::string path = handle.path;
  const state::LockHolder holder{session, handle.number};
  handles_.add(session, std::move(handle));
  steps_.reach(FailOverStep::handles);
  locks_.handle_is_back(path, holder);
  return code;
}

// --- Close

void HandleCalls::close(const AskedPtr& asked) {
  const SessionId session = asked->session;
  const uint64_t number = asked->call.close().handle();
  const auto handle = handles_.remove(session, number);
  if (!handle || handle->epoch != epoch_) {
    auto& closed = closed_[session];
    closed.insert(number);
    if (closed.size() > settings_.limits.handles_max) {
      ClientLink* const link = sessions_.at(session).link;
      if (link != nullptr) link->fail("the client asked to close more handles than a session is allowed to have open");
      return;
    }
  }
  if (!handle) {
    // Closed before, or not presented to this master. Its lock must not outlive it.
    const std::vector<state::LockClaim> held = state().locks_held(session);
    executor_.jobs().charge(held.size() * cost::kItem);
    for (const state::LockClaim& claim : held) {
      if (claim.holder.handle == number) return release(asked, claim.path, Zxid());
    }
    return replies_.answer(*asked, wire::OK);
  }
  const state::LockHolder holder{session, number};
  locks_.handle_closed(handle->path, holder);
  const bool holds = locks_.is_held_by(handle->path, holder);
  if (handle->counted) reaper_.review(handle->path, handle->instance);
  if (!handle->valid || (!holds && handle->acquiring == 0)) return replies_.answer(*asked, wire::OK);
  release(asked, handle->path, handle->instance);
}

// Not numbered: a handle is closed once, so to let go of its lock twice does nothing, whatever came in between.
void HandleCalls::release(const AskedPtr& asked, std::string path, Zxid instance) {
  requests_.propose_unnumbered(
      asked,
      state::ReleaseLockRequest{.path = std::move(path), .instance = instance, .handle = asked->call.close().handle()},
      [this, asked](const state::Outcome& outcome) {
        const bool is_free = outcome.code == state::Code::ok || outcome.code == state::Code::lock_not_held ||
                             outcome.code == state::Code::no_node;
        replies_.answer(*asked, is_free ? wire::OK : wire::UNAVAILABLE);
      });
}

// What was proposed under a former mastership of this replica may be decided behind the Close of its handle, which did
// not see it: nobody would let go of the lock.
void HandleCalls::lock_acquired(SessionId session, const std::string& path) {
  const state::Lock* const lock = state().lock(path);
  if (lock == nullptr || !closed_.contains(session)) return;
  for (const state::LockPlace& place : lock->places()) {
    if (place.holder.session != session || place.lost || !was_closed(session, place.holder.handle)) continue;
    CONCLAVE_PROBE("chubby.lock-of-a-closed-handle");
    replica_.submit({.session = session,
                     .identities = state::super_identities(),
                     .body = state::ReleaseLockRequest{.path = path, .instance = Zxid(), .handle = place.holder.handle},
                     .guard = std::nullopt,
                     .call = {}},
                    [](const replica::Reply&) {});
  }
}

void HandleCalls::session_ended(SessionId session) {
  closed_.erase(session);
  ended_.push_back(session);
  if (ended_.size() == 1) job_.run_now();
}

env::Progress HandleCalls::close_ended(Budget& budget) {
  for (; !ended_.empty() && !budget.is_spent(); budget.spend(2 * cost::kUpdate)) {
    const auto handle = handles_.remove_any(ended_.front());
    if (!handle) {
      ended_.pop_front();
      continue;
    }
    const uint64_t before = replies_.work();
    locks_.handle_closed(handle->path, {ended_.front(), handle->number});
    if (handle->counted) reaper_.review(handle->path, handle->instance);
    budget.spend(replies_.work() - before + (handle->counted ? kSubmitCost : 0));
  }
  return env::done_if(ended_.empty());
}

}  // namespace conclave::frontend::chubby
