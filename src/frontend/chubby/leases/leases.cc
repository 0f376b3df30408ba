#include "frontend/chubby/leases/leases.h"

#include <algorithm>
#include <span>

#include "base/probe.h"
#include "frontend/chubby/costs.h"
#include "frontend/chubby/memory_limits.h"
#include "wire/chubby/keep_alive.h"

namespace conclave::frontend::chubby {
namespace {

constexpr size_t kNoticeBytesMax = 1 << 20;  // in one answer
constexpr int kNoticesMax = 1000;            // in one answer, which bounds the work of its acknowledgement
constexpr size_t kPushedMax = 16;            // notices at a time
constexpr size_t kFarBehind = 100;           // unacknowledged notices

// A handle becomes invalid only once, reading again would not reveal a conflict, and a FailOver would take as much
// memory as one short event.
bool is_kept_without_room(const wire::Event& event, size_t waiting) {
  constexpr size_t kShortName = 256;
  if (event.kind() == wire::Event::HANDLE_INVALID) return true;
  if (event.kind() == wire::Event::LOCK_CONFLICT) return waiting < kFarBehind;
  return waiting == 0 && event.child().size() <= kShortName;
}

}  // namespace

Leases::Leases(const env::Clock& clock, env::Executor& executor, replica::ReplicaPort& replica,
               const Sessions& sessions, ReadBarrier& barrier, FailOverSteps& steps, Epoch epoch, size_t notices_max)
    : clock_(clock),
      replica_(replica),
      sessions_(sessions),
      barrier_(barrier),
      steps_(steps),
      epoch_(epoch),
      notices_max_(notices_max),
      account_(executor.memory()),
      event_memory_(executor.memory(), env::Use::responses),
      job_(
          executor, "answering session KeepAlives", [this](Budget& budget) { return work(budget); },
          env::Lane::leases) {}

// --- sessions come and go

void Leases::connected(SessionId id) {
  const auto [known, is_new] = leases_.try_emplace(id);
  Lease& lease = known->second;
  const bool relayed = !sessions_.at(id).route.direct();
  lease.numbered_by_proxy = lease.numbered_by_proxy || relayed;
  if (lease.numbered_by_proxy && !is_new) lease.notices.begin_with_fail_over();
  lease.told = lease.notices.acknowledged();
  lease.granted.reset();
  if (relayed) push(id, lease);
}

void Leases::disconnected(SessionId id) {
  forget_keep_alive(id, leases_.at(id));
  unpushed_.erase(id);
}

void Leases::ended(SessionId id) {
  const auto lease = leases_.find(id);
  forget_keep_alive(id, lease->second);
  unpushed_.erase(id);
  event_memory_.remove(lease->second.notices.event_bytes());
  leases_.erase(lease);
}

void Leases::forget_keep_alive(SessionId id, Lease& lease) {
  if (lease.keep_alive) due_.erase({lease.keep_alive->due, id});
  lease.keep_alive.reset();
}

// --- KeepAlives

std::optional<ActedOn> Leases::acknowledge(SessionId id, const wire::KeepAlive& keep_alive) {
  Lease& lease = leases_.at(id);
  ClientLink& link = *sessions_.at(id).link;
  if (keep_alive.epoch() != epoch_.value) {
    wire::ServerMessage message;
    message.mutable_keep_alive()->set_number(keep_alive.number());
    message.mutable_keep_alive()->set_epoch(epoch_.value);
    link.send(message);
    return std::nullopt;
  }
  const bool direct = sessions_.at(id).route.direct();
  if (direct && std::exchange(lease.numbered_by_proxy, false)) {
    lease.told = keep_alive.acknowledged();
    lease.notices.renumber(lease.told);
  }
  if ((direct && keep_alive.acknowledged() < lease.told) || keep_alive.acknowledged() > lease.notices.last()) {
    link.fail("protocol error: a KeepAlive has an invalid acknowledgement number");
    return std::nullopt;
  }
  if (lease.keep_alive) {
    link.fail("protocol error: two KeepAlives are in flight at once");
    return std::nullopt;
  }
  const size_t event_bytes = lease.notices.event_bytes();
  ActedOn acted_on = lease.notices.acknowledge(keep_alive.acknowledged());
  event_memory_.remove(event_bytes - lease.notices.event_bytes());
  if (!direct) push(id, lease);  // the acknowledgement may have added a FailOver
  return acted_on;
}

void Leases::wait(SessionId id, const wire::KeepAlive& keep_alive) {
  Lease& lease = leases_.at(id);
  const Instant now = clock_.now();
  const Duration length = sessions_.at(id).lease;
  const bool strict = keep_alive.strict();
  if (strict && !replica_.renew(id)) return;  // H4
  // A KeepAlive that was delayed, for example behind its client's calls, is still answered before the lease ends.
  const Instant latest = lease.granted.value_or(now) + (strict ? length * 2 / 3 : length * 5 / 6);
  const Instant due = std::min(now + wire::keep_alive_hold(length, strict), latest);
  lease.keep_alive = {.number = keep_alive.number(), .arrived = now, .due = due, .strict = strict};
  // The first one of a connection is not held: its client may be in jeopardy.
  if (!lease.notices.empty() || !lease.granted) {
    answer(id, lease);
  } else {
    due_.insert({lease.keep_alive->due, id});
  }
}

void Leases::answer(SessionId id, Lease& lease) {
  lease.keep_alive->being_answered = true;
  due_.erase({lease.keep_alive->due, id});
  barrier_.after(
      [this, id, number = lease.keep_alive->number, link = sessions_.at(id).link](Instant asked, Budget& budget) {
        const auto found = leases_.find(id);
        if (found == leases_.end() || sessions_.at(id).link != link) return;
        Lease& still = found->second;
        if (still.keep_alive && still.keep_alive->number == number) grant(id, still, asked, budget);
      });
}

void Leases::grant(SessionId id, Lease& lease, Instant asked, Budget& budget) {
  const bool strict = lease.keep_alive->strict;
  if (!strict && !replica_.renew(id)) return;  // H4: the client hears of the end when that is applied
  const Instant begin = strict ? lease.keep_alive->arrived : asked;
  const Session& session = sessions_.at(id);
  wire::ServerMessage message;
  wire::KeepAliveReply& reply = *message.mutable_keep_alive();
  reply.set_number(lease.keep_alive->number);
  reply.set_epoch(epoch_.value);
  reply.set_held_us(static_cast<uint64_t>((begin - lease.keep_alive->arrived).us));
  reply.set_strict(strict);
  reply.set_lease_us(static_cast<uint64_t>(session.lease.us));
  // As many as fit: the rest is told when these are acted on.
  size_t bytes = 0;
  for (const wire::Notice& notice : lease.notices.waiting()) {
    bytes += notice.ByteSizeLong();
    if ((bytes > kNoticeBytesMax && reply.notices_size() > 0) || reply.notices_size() == kNoticesMax) break;
    budget.spend(cost::kItem);
    *reply.add_notices() = notice;
    lease.told = notice.sequence();
    if (notice.has_fail_over() && notice.sequence() == 1) steps_.reach(FailOverStep::telling);
  }
  lease.granted = begin;
  lease.keep_alive.reset();
  budget.spend(kSendCost + bytes * cost::kByte);
  session.link->send(message);
}

void Leases::on_tick(Instant now) {
  if (!due_.empty() && due_.begin()->first <= now) job_.run_now();
}

env::Progress Leases::work(Budget& budget) {
  for (const Instant now = clock_.now(); !due_.empty() && due_.begin()->first <= now; budget.spend(cost::kUpdate)) {
    if (budget.is_spent()) return env::Progress::more;
    const SessionId id = due_.begin()->second;
    answer(id, leases_.at(id));
  }
  for (; !unpushed_.empty() && !budget.is_spent(); budget.spend(kPushedMax * 2 * cost::kUpdate)) {
    const SessionId id = unpushed_.extract(unpushed_.begin()).value();
    if (!sessions_.at(id).route.direct()) push(id, leases_.at(id));
  }
  return env::done_if(unpushed_.empty());
}

// --- datagrams

void Leases::request(SessionId id, uint64_t number, Answer answer) {
  const auto asking = leases_.find(id);
  if (asking == leases_.end() || number <= asking->second.requests) return;
  asking->second.requests = number;
  barrier_.after(
      [this, id, number, arrived = clock_.now(), answer = std::move(answer)](Instant asked, Budget& budget) mutable {
        const auto found = leases_.find(id);
        if (found == leases_.end()) return;
        wire::LeaseAnswer out;
        out.set_session(id.value);
        out.set_epoch(epoch_.value);
        out.set_number(number);
        if (found->second.notices.empty()) {
          if (!replica_.renew(id)) return;
          out.set_held_us(static_cast<uint64_t>((asked - arrived).us));
          out.set_lease_us(static_cast<uint64_t>(sessions_.at(id).lease.us));
        } else {
          CONCLAVE_PROBE("chubby.no-lease-in-a-datagram");
        }
        budget.spend(kSendCost);
        answer(out);
      });
}

// --- notices

void Leases::push(SessionId id, Lease& lease) {
  const auto untold = std::min<size_t>(lease.notices.last() - lease.told, lease.notices.size());
  for (const wire::Notice& notice :
       std::span(lease.notices.waiting()).last(untold).first(std::min(untold, kPushedMax))) {
    lease.told = notice.sequence();
    wire::ServerMessage message;
    message.mutable_keep_alive()->set_epoch(epoch_.value);
    *message.mutable_keep_alive()->add_notices() = notice;
    sessions_.at(id).link->send(message);
    if (notice.has_fail_over() && notice.sequence() == 1) steps_.reach(FailOverStep::telling);
  }
  if (untold <= kPushedMax) return;
  unpushed_.insert(id);
  job_.wake();
}

void Leases::notify(SessionId id, Lease& lease) {
  if (!sessions_.at(id).route.direct()) return push(id, lease);
  if (lease.keep_alive && !lease.keep_alive->being_answered) answer(id, lease);
}

void Leases::invalidate(SessionId id, std::string path) {
  const auto lease = leases_.find(id);
  if (lease == leases_.end()) return;
  lease->second.notices.invalidate(std::move(path));
  notify(id, lease->second);
}

void Leases::event(SessionId id, const wire::Event& event) {
  const auto lease = leases_.find(id);
  if (lease == leases_.end()) return;
  Notices& notices = lease->second.notices;
  const size_t before = notices.event_bytes();
  // Clients that are far behind count double, so they leave half of the room to those that keep up.
  const size_t queued = event_memory_.bytes() * (notices.size() < kFarBehind ? 1 : 2);
  const bool fits = has_room_for_event(account_, queued) || is_kept_without_room(event, notices.size());
  // A holder must learn that its lock file was deleted, so there is room for one such event for each handle.
  constexpr size_t kInvalidHandlesMax = 100'000;
  const size_t limit = notices_max_ + (event.kind() == wire::Event::HANDLE_INVALID ? kInvalidHandlesMax : 0);
  if ((notices.size() >= limit || !fits) && !event.evicted()) return events_lost(id);
  notices.event(event);
  event_memory_.add(notices.event_bytes() - before);
  notify(id, lease->second);
}

void Leases::events_lost(SessionId id) {
  const auto lease = leases_.find(id);
  if (lease == leases_.end()) return;
  lease->second.notices.events_lost(lease->second.told);
  notify(id, lease->second);
}

bool Leases::is_eviction_pending(SessionId id, uint64_t handle) const {
  return std::ranges::any_of(leases_.at(id).notices.waiting(), [handle](const wire::Notice& notice) {
    return notice.event().evicted() && notice.event().handle() == handle;
  });
}

size_t Leases::notices() const {
  size_t sum = 0;
  for (const auto& [id, lease] : leases_) sum += lease.notices.size();
  return sum;
}

}  // namespace conclave::frontend::chubby
