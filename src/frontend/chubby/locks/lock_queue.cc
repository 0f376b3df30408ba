#include "frontend/chubby/locks/lock_queue.h"

#include <ranges>

#include "base/plant.h"
#include "frontend/chubby/costs.h"

namespace conclave::frontend::chubby {

using state::LockHolder;
using state::LockMode;

template <class How>
auto LockQueue::change(std::string_view path, How how, bool offers) {
  auto line = lines_.find(path);
  if (line == lines_.end()) line = lines_.try_emplace(std::string(path)).first;
  auto out = how(line->second);
  if (line->second.empty()) {
    lines_.erase(line);
  } else if (offers) {
    serve(line->first, line->second);
  }
  return out;
}

void LockQueue::serve(std::string_view path, Line& line) {
  const auto deleted = deleted_.find(path);
  if (deleted != deleted_.end() && line.front().arrival <= deleted->second) return;
  for (Waiter& waiter : line | std::views::take(kWindow)) {
    const bool first = &waiter == &line.front();
    if (!first && (waiter.mode == LockMode::exclusive || line.front().mode == LockMode::exclusive)) break;
    if (waiter.offered) continue;
    if (!desk_.is_free_for(path, waiter)) break;
    const std::optional<Instant> until = desk_.offer(waiter);
    waiter.until = until.value_or(Instant{0});
    waiter.offered = true;
    offers_.emplace(until ? offers_.end() : offers_.begin(), waiter.until, Place(waiter.holder, path));
  }
}

// REQUIRES: a waiter has this place, and `place` does not refer into one of our tables.
Waiter LockQueue::remove(const Place& place, bool offers) {
  const auto how = [&](Line& line) {
    const Line::iterator waiter = places_.extract(place).mapped();
    const Waiter gone = *waiter;
    set_gives_way(*waiter, 0);
    calls_.erase({gone.holder.session, gone.call});
    line.erase(waiter);
    memory_.remove(bytes_of_waiter(place.second));
    return gone;
  };
  return change(place.second, how, offers);
}

void LockQueue::set_call(std::string_view path, Waiter& waiter, uint64_t call) {
  calls_.erase({waiter.holder.session, waiter.call});
  waiter.call = call;
  calls_.insert_or_assign({waiter.holder.session, call}, Place(waiter.holder, path));
}

void LockQueue::set_gives_way(Waiter& waiter, uint64_t number) {
  const SessionId session = waiter.holder.session;
  if (number != 0) ++giving_way_[session];
  if (std::exchange(waiter.gives_way, number) != 0 && --giving_way_.at(session) == 0) giving_way_.erase(session);
}

uint64_t LockQueue::wait(std::string_view path, LockHolder holder, LockMode mode, uint64_t call, bool gives_way,
                         bool stands_by) {
  return change(path, [&](Line& line) {
    const auto [place, is_new] = places_.try_emplace(Place(holder, path));
    if (is_new) {
      place->second = line.insert(line.end(), {.holder = holder, .arrival = ++arrivals_});
      memory_.add(bytes_of_waiter(path));
    }
    Waiter& waiter = *place->second;
    const uint64_t before = waiter.unanswered();
    set_call(path, waiter, call);
    waiter.mode = mode;
    waiter.stands_by = stands_by;
    waiter.offered = false;
    if (!gives_way || waiter.gives_way == 0) set_gives_way(waiter, gives_way ? ++came_ : 0);
    return before;
  });
}

uint64_t LockQueue::leave(std::string_view path, LockHolder holder) {
  if (!lines_.contains(path)) return 0;
  const Place place(holder, path);
  return places_.contains(place) ? remove(place).unanswered() : 0;
}

uint64_t LockQueue::cancel(SessionId session, uint64_t call) {
  const auto known = calls_.find({session, call});
  if (known == calls_.end()) return 0;
  const Place place = known->second;
  return remove(place, /*offers=*/!CONCLAVE_PLANT(nobody_follows_who_gives_up)).unanswered();
}

void LockQueue::node_deleted(std::string_view path) {
  if (lines_.contains(path)) deleted_[std::string(path)] = arrivals_;
}

std::optional<Waiter> LockQueue::take_orphan() {
  for (; !deleted_.empty(); deleted_.erase(deleted_.begin())) {
    const auto& [path, last] = *deleted_.begin();
    const Line* const line = waiting(path);
    if (line != nullptr && line->front().arrival <= last) return remove({line->front().holder, path});
  }
  return std::nullopt;
}

bool LockQueue::drop_late(Instant now, Budget& budget) {
  for (; !offers_.empty() && offers_.front().first <= now; budget.spend(cost::kUpdate)) {
    if (budget.is_spent()) return false;
    const Place place = std::move(offers_.front().second);
    offers_.pop_front();
    const auto found = places_.find(place);
    if (found == places_.end() || !found->second->offered || found->second->until > now) continue;
    remove(place);
    budget.spend(kSendCost);
  }
  return true;
}

void LockQueue::lock_changed(std::string_view path) {
  if (const auto line = lines_.find(path); line != lines_.end()) serve(line->first, line->second);
}

bool LockQueue::may_try(std::string_view path, LockHolder holder, LockMode mode, uint64_t call) {
  const auto line = lines_.find(path);
  if (line == lines_.end()) return true;
  Waiter* place = nullptr;
  for (Waiter& waiter : line->second | std::views::take(kWindow)) {
    if (waiter.holder == holder) {
      place = &waiter;
    } else if ((place == nullptr || waiter.offered) &&
               (mode == LockMode::exclusive || waiter.mode == LockMode::exclusive)) {
      return false;
    }
  }
  if (place == nullptr && line->second.size() > kWindow) return false;
  if (place != nullptr && place->offered) set_call(line->first, *place, call);
  return true;
}

const LockQueue::Line* LockQueue::waiting(std::string_view path) const {
  const auto line = lines_.find(path);
  return line == lines_.end() ? nullptr : &line->second;
}

}  // namespace conclave::frontend::chubby
