#include "frontend/chubby/calls/throttle.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/probe.h"

namespace conclave::frontend::chubby {
namespace {

// These free something, or restore what the client had under the last master.
bool is_free(const wire::Call& call) {
  return call.has_release() || call.has_close() || call.has_end_session() || call.has_reopen();
}

// 0: it has none.
uint64_t handle_in(const wire::Call& call) {
  switch (call.body_case()) {
    case wire::Call::kGetContents:
      return call.get_contents().handle();
    case wire::Call::kGetStat:
      return call.get_stat().handle();
    case wire::Call::kReadDirectory:
      return call.read_directory().handle();
    case wire::Call::kSetContents:
      return call.set_contents().handle();
    case wire::Call::kSetAcl:
      return call.set_acl().handle();
    case wire::Call::kDelete:
      return call.delete_().handle();
    case wire::Call::kAcquire:
      return call.acquire().handle();
    case wire::Call::kAwaitLock:
      return call.await_lock().handle();
    case wire::Call::kEvict:
      return call.evict().handle();
    default:
      return 0;
  }
}

}  // namespace

Throttle::~Throttle() {
  for (const auto& [session, queue] : queues_) executor_.cancel(queue.timer);
}

void Throttle::take(const AskedPtr& asked) {
  if (asked->call.has_decide()) return go_on_(asked);  // other sessions may wait for it
  if (const auto queue = queues_.find(asked->session); queue != queues_.end()) {
    return queue->second.calls.push_back(asked);
  }
  const Turn turn = ask_turn(*asked);
  if (turn.at <= clock_.now()) return pass(asked, turn);
  CONCLAVE_PROBE("chubby.call-waits-for-its-tenant");
  queues_[asked->session] = {.calls = {asked}, .first = turn};
  drain(asked->session);
}

bool Throttle::cancel(SessionId session, uint64_t number) {
  const auto queue = queues_.find(session);
  if (queue == queues_.end()) return false;
  std::deque<AskedPtr>& calls = queue->second.calls;
  const auto found = std::ranges::find_if(calls, [number](const AskedPtr& asked) {
    return asked->call.number() == number && asked->call.has_await_lock();
  });
  if (found == calls.end()) return false;
  if (found == calls.begin()) queue->second.first.reset();  // the next one asks when the timer is due
  calls.erase(found);
  return true;
}

void Throttle::session_ended(SessionId session) {
  if (const auto queue = queues_.extract(session); !queue.empty()) executor_.cancel(queue.mapped().timer);
}

std::string_view Throttle::path_of(const Asked& asked) const {
  const wire::Call& call = asked.call;
  if (call.has_open()) return call.open().path();
  if (call.prepare().changes_size() > 0) return call.prepare().changes(0).path();
  const Handle* const handle = handles_.find(asked.session, handle_in(call));
  return handle == nullptr ? std::string_view() : handle->path;
}

Throttle::Turn Throttle::ask_turn(const Asked& asked) {
  if (is_free(asked.call)) return {.demand = std::nullopt, .at = clock_.now()};
  const tenants::Demand demand{.tenant = tenant_of(asked.session, path_of(asked)),
                               .operations = static_cast<uint64_t>(std::max(asked.call.prepare().changes_size(), 1)),
                               .bytes = asked.call.ByteSizeLong()};
  return {.demand = demand, .at = sessions_.at(asked.session).tenancy->ask_turn(demand, clock_.now())};
}

void Throttle::pass(const AskedPtr& asked, const Turn& turn) {
  if (!turn.demand || sessions_.at(asked->session).tenancy->begin(*turn.demand)) return go_on_(asked);
  const tenants::Definition& tenant = turn.demand->tenant->definition;
  replies_.answer(
      *asked, wire::BAD_ARGUMENT,
      fmt::format("the tenant {} has reached its limit of {} sessions", tenant.name, tenant.limits.sessions));
}

void Throttle::drain(SessionId session) {
  for (auto found = queues_.find(session); found != queues_.end(); found = queues_.find(session)) {
    Queue& queue = found->second;
    queue.timer = 0;
    if (queue.calls.empty()) {
      queues_.erase(found);
      return;
    }
    const Turn turn = queue.first ? *queue.first : ask_turn(*queue.calls.front());
    if (const Instant now = clock_.now(); turn.at > now) {
      queue.first = turn;
      queue.timer = executor_.schedule(turn.at - now, [this, session] { drain(session); });
      return;
    }
    const AskedPtr asked = std::move(queue.calls.front());
    queue.calls.pop_front();
    queue.first.reset();
    pass(asked, turn);
  }
}

}  // namespace conclave::frontend::chubby
