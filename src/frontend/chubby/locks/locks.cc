#include "frontend/chubby/locks/locks.h"

#include <algorithm>
#include <map>
#include <utility>

#include "frontend/chubby/costs.h"
#include "frontend/chubby/memory_limits.h"
#include "frontend/chubby/translate.h"
#include "wire/chubby/sequencer.h"

namespace conclave::frontend::chubby {

using state::LockHolder;
using state::LockMode;

namespace {

constexpr Duration kBetweenLooks = Duration::millis(200);  // for deadlocks

}  // namespace

// --- Acquire (CH-35 … CH-39)

void Locks::acquire(const AskedPtr& asked) {
  const wire::Acquire& acquire = asked->call.acquire();
  const auto found = handles_.find_for(asked->session, acquire.handle(), wire::MODE_WRITE);
  if (!found) return replies_.answer(*asked, found.error());
  Handle& handle = **found;
  const LockHolder holder{asked->session, handle.number};
  const LockMode mode = acquire.shared() ? LockMode::shared : LockMode::exclusive;
  if (!is_held_by(handle.path, holder) &&
      (evictions_.is_evicting(handle.path) || !queue_.may_try(handle.path, holder, mode, asked->call.number()))) {
    return requests_.confirm(asked, [this, asked] { turned_away(asked); });
  }
  ++handle.acquiring;
  requests_.propose(asked,
                    state::AcquireLockRequest{.path = handle.path,
                                              .instance = handle.instance,
                                              .handle = handle.number,
                                              .exclusive = !acquire.shared(),
                                              .delay_ms = handle.lock_delay_ms},
                    std::nullopt, [this, asked, holder, path = handle.path](const state::Outcome& outcome) {
                      if (Handle* const still = handles_.find(holder.session, holder.handle)) --still->acquiring;
                      if (outcome.code == state::Code::ok) return acquired(*asked, path);
                      if (outcome.code == state::Code::lock_held) conflicts_.tell_holders(path, holder);
                      // A node that is gone, or another one of that name.
                      const bool gone = outcome.code == state::Code::no_node;
                      replies_.answer(*asked, gone ? state::Code::instance_gone : outcome.code);
                    });
}

// It is somebody else's turn.
void Locks::turned_away(const AskedPtr& asked) {
  const uint64_t number = asked->call.acquire().handle();
  if (const Handle* const handle = handles_.find(asked->session, number)) {
    conflicts_.tell_holders(handle->path, {asked->session, number});
  }
  replies_.answer(*asked, wire::LOCK_HELD);
}

void Locks::acquired(const Asked& asked, const std::string& path) {
  const LockHolder holder{asked.session, asked.call.acquire().handle()};
  if (const uint64_t waited = queue_.leave(path, holder); waited != 0) {
    replies_.answer(asked.session, waited, wire::OK);
  }
  const state::Lock* const lock = state().lock(path);
  const state::LockPlace* const place = lock == nullptr ? nullptr : lock->place_of(holder);
  if (place == nullptr || place->lost) return replies_.answer(asked, wire::LOCK_NOT_HELD);  // done before, lost since
  const Sequencer sequencer{
      .path = path, .exclusive = place->mode == LockMode::exclusive, .generation = lock->generation().value};
  wire::Reply reply;
  reply.mutable_acquired()->set_sequencer(sequencer.text());
  reply.mutable_acquired()->set_generation(sequencer.generation);
  replies_.answer(asked, std::move(reply));
  tell_holders_of_waiters(path);  // who asked the former one
}

// --- AwaitLock, and the line

void Locks::await(const AskedPtr& asked) {
  const wire::AwaitLock& await = asked->call.await_lock();
  const auto handle = handles_.find_for(asked->session, await.handle(), wire::MODE_WRITE);
  if (!handle) return replies_.answer(*asked, handle.error());
  const std::string path = (*handle)->path;
  // The handle may not have had the event of its node's deletion yet.
  const auto node = state().get(path, state::super_identities());
  if (!node || node->stat.czxid != (*handle)->instance) return replies_.answer(*asked, wire::HANDLE_INVALID);
  if (!has_room_for_handle(executor_.memory(), handles_.count(asked->session))) {
    return replies_.answer(*asked, wire::BAD_ARGUMENT, no_room_for_handles(handles_.count(asked->session)));
  }
  const LockHolder holder{asked->session, (*handle)->number};
  const LockMode mode = await.shared() ? LockMode::shared : LockMode::exclusive;
  if (const uint64_t before =
          queue_.wait(path, holder, mode, asked->call.number(), await.gives_way(), await.stands_by());
      before != 0) {
    replies_.answer(asked->session, before, wire::CANCELLED);
  }
  conflicts_.tell_holders(path, holder);
}

void Locks::cancel(SessionId session, uint64_t call) {
  if (const uint64_t waited = queue_.cancel(session, call); waited != 0) {
    replies_.answer(session, waited, wire::CANCELLED);
  }
}

bool Locks::is_free_for(std::string_view path, const Waiter& waiter) const {
  const state::Lock* const lock = state().lock(path);
  if (lock == nullptr) return true;
  if (evictions_.is_evicting(path)) return false;
  executor_.jobs().charge(lock->places().size() * cost::kStep / 10);
  const state::LockVerdict verdict = lock->may_acquire(waiter.holder, waiter.mode);
  return verdict == state::LockVerdict::granted || verdict == state::LockVerdict::held_already;
}

std::optional<Instant> Locks::offer(const Waiter& waiter) {
  replies_.answer(waiter.holder.session, waiter.call, wire::OK);
  const auto session = sessions_.find(waiter.holder.session);
  if (session != sessions_.end() && session->second.link != nullptr) return clock_.now() + settings_.offer;
  job_.wake();
  return std::nullopt;
}

// --- Release

void Locks::release(const AskedPtr& asked) {
  if (requests_.done_before(*asked) != nullptr) return replies_.answer(*asked, wire::OK);
  const auto found = handles_.find_for(asked->session, asked->call.release().handle(), wire::MODE_WRITE);
  if (!found) return replies_.answer(*asked, found.error());
  const Handle& handle = **found;
  requests_.propose(
      asked, state::ReleaseLockRequest{.path = handle.path, .instance = handle.instance, .handle = handle.number},
      std::nullopt, [this, asked](const state::Outcome& outcome) {
        const bool gone = outcome.code == state::Code::no_node;
        replies_.answer(*asked, gone ? state::Code::instance_gone : outcome.code);
      });
}

// --- handles and nodes

bool Locks::is_held_by(std::string_view path, LockHolder holder) const {
  const state::Lock* const lock = state().lock(path);
  return lock != nullptr && lock->place_of(holder) != nullptr;
}

bool Locks::may_contend(const Handle& handle) const {
  if (!handle.may(wire::MODE_WRITE)) return false;
  const state::Lock* const lock = state().lock(handle.path);
  return (lock != nullptr && !lock->places().empty()) || queue_.waiting(handle.path) != nullptr;
}

void Locks::handle_closed(std::string_view path, LockHolder holder) {
  if (const uint64_t waited = queue_.leave(path, holder); waited != 0) {
    replies_.answer(holder.session, waited, wire::CANCELLED);
  }
}

void Locks::handle_is_back(std::string_view path, LockHolder holder) {
  if (is_held_by(path, holder)) tell_holders_of_waiters(path);
}

void Locks::lock_changed(std::string_view path) {
  evictions_.lock_changed(path);
  queue_.lock_changed(path);
}

void Locks::node_deleted(std::string_view path) {
  evictions_.lock_changed(path);
  if (queue_.waiting(path) == nullptr) return;
  queue_.node_deleted(path);
  job_.run_now();
}

env::Progress Locks::remove_waiters(Budget& budget) {
  for (; !budget.is_spent(); budget.spend(kSendCost)) {
    const auto waiter = queue_.take_orphan();
    if (!waiter) return env::done_if(queue_.drop_late(clock_.now(), budget));
    if (waiter->unanswered() != 0) replies_.answer(waiter->holder.session, waiter->call, wire::HANDLE_INVALID);
  }
  return env::Progress::more;
}

// --- what holders are told

void Locks::tell_holders_of_waiters(std::string_view path) {
  const auto* const waiting = queue_.waiting(path);
  const auto waits = [](const Waiter& waiter) { return !waiter.offered; };
  if (waiting != nullptr && std::ranges::any_of(*waiting, waits)) conflicts_.tell_holders(path, {});
}

// --- deadlocks

void Locks::on_tick(Instant now) {
  job_.run_now();
  evictions_.on_tick(now);
  if (now < next_look_) return;
  next_look_ = now + kBetweenLooks;
  end_deadlocks();
}

void Locks::end_deadlocks() {
  std::map<uint64_t, std::pair<SessionId, uint64_t>> calls;  // of those who give way
  const std::set<std::string_view> paths = locks_near_ending_waits();
  for (const std::string_view path : paths) {
    for (const Waiter& waiter : *queue_.waiting(path)) {
      if (waiter.gives_way != 0) calls[waiter.gives_way] = {waiter.holder.session, waiter.call};
    }
  }
  if (calls.empty()) return;
  for (const wire::GivingWay& way : wire::giving_way(who_waits(paths))) {
    const auto [session, call] = calls.at(way.number);
    if (queue_.cancel(session, call) != 0) replies_.answer(session, call, wire::GAVE_WAY, to_text(way.cycle));
  }
}

// Returns the locks that a cycle through a wait with `gives_way` can pass. Without such waits it costs nothing.
std::set<std::string_view> Locks::locks_near_ending_waits() const {
  std::set<std::string_view> paths;
  std::set<SessionId> seen;
  std::vector<SessionId> open;
  const auto reach = [&](SessionId session) {
    if (seen.insert(session).second) open.push_back(session);
  };
  for (const auto& [session, waits] : queue_.giving_way()) reach(session);
  while (!open.empty()) {
    const SessionId session = open.back();
    open.pop_back();
    queue_.for_each_wait(session, [&](const std::string& path) {
      if (!paths.insert(path).second) return;
      for (const Waiter& waiter : *queue_.waiting(path)) reach(waiter.holder.session);
      const state::Lock* const lock = state().lock(path);
      if (lock == nullptr) return;
      for (const state::LockPlace& place : lock->places()) reach(place.holder.session);
    });
  }
  return paths;
}

std::vector<wire::WaitLine> Locks::who_waits(const std::set<std::string_view>& paths) const {
  std::vector<wire::WaitLine> out;
  for (const std::string_view path : paths) {
    wire::WaitLine& at = out.emplace_back();
    at.path = path;
    if (const state::Lock* const lock = state().lock(path)) {
      for (const state::LockPlace& place : lock->places()) {
        at.holders.push_back(
            {.session = place.holder.session, .shared = place.mode == LockMode::shared, .lost = place.lost});
      }
    }
    for (const Waiter& waiter : *queue_.waiting(path)) {
      at.waiters.push_back({.session = waiter.holder.session,
                            .shared = waiter.mode == LockMode::shared,
                            .gives_way = waiter.offered ? 0 : waiter.gives_way,
                            .stands_by = waiter.stands_by});
    }
  }
  return out;
}

// --- CheckSequencer, ListLocks

void Locks::check_sequencer(const AskedPtr& asked) {
  requests_.confirm(asked, [this, asked] { answer_sequencer(*asked); });
}

void Locks::answer_sequencer(const Asked& asked) {
  const auto sequencer = Sequencer::parse(asked.call.check_sequencer().sequencer());
  const state::Lock* const lock = sequencer ? state().lock(sequencer->path) : nullptr;
  wire::Reply reply;
  reply.mutable_sequencer()->set_valid(
      lock != nullptr &&
      lock->confirms(sequencer->exclusive ? LockMode::exclusive : LockMode::shared, Zxid(sequencer->generation)));
  replies_.answer(asked, std::move(reply));
}

void Locks::list(const AskedPtr& asked) {
  requests_.confirm(asked, [this, asked] { answer_list(*asked); });
}

void Locks::answer_list(const Asked& asked) {
  const auto put = [](wire::Locks::Lock::Place& place, LockHolder holder, LockMode mode, bool lost) {
    place.set_session(holder.session.value);
    place.set_handle(holder.handle);
    place.set_shared(mode == LockMode::shared);
    place.set_lost(lost);
  };
  listings_.answer(asked, [this, put, from = std::string()](wire::Reply& part, Budget& budget) mutable {
    const state::LockTable::Map& locks = state().locks();
    auto next = locks.lower_bound(from);
    for (size_t n = 0; next != locks.end() && n < Listing::kEntriesOfPart; ++n, ++next) {
      const auto& [path, lock] = *next;
      const auto* const waiting = queue_.waiting(path);
      const size_t places = lock.places().size() + (waiting == nullptr ? 0 : waiting->size());
      budget.spend(cost::kItem * (1 + places));
      if (places == 0) continue;
      n += places / 10;
      wire::Locks::Lock& entry = *part.mutable_locks()->add_locks();
      entry.set_path(path);
      entry.set_generation(lock.generation().value);
      for (const state::LockPlace& place : lock.places()) {
        put(*entry.add_holders(), place.holder, place.mode, place.lost);
      }
      if (waiting == nullptr) continue;
      for (const Waiter& waiter : *waiting) {
        wire::Locks::Lock::Place& place = *entry.add_waiters();
        put(place, waiter.holder, waiter.mode, false);
        place.set_stands_by(waiter.stands_by);
      }
    }
    if (next != locks.end()) from = next->first;
    return next == locks.end();
  });
}

}  // namespace conclave::frontend::chubby
