#include "sim/recording/lock_view.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "sim/cluster/plan/fault.h"

namespace conclave::sim {

using recording::Look;

std::string LockView::name_of(SessionId session) const {
  for (const auto& [host, its] : sessions_) {
    if (its == session) return *places_.name(host);
  }
  return fmt::format("session {:x}", static_cast<uint64_t>(session.value));
}

void LockView::changed(Instant now, const state::Service& state) {
  if (state.last_zxid() <= newest_) return;  // another replica was first
  newest_ = state.last_zxid();
  for (auto known = locks_.begin(); known != locks_.end();) {
    if (state.lock(known->first) != nullptr) {
      ++known;
      continue;
    }
    known->second.lock = {};  // its node is deleted
    tell(now, known->first, known->second);
    known = locks_.erase(known);
  }
  bool any = false;
  for (const auto& [path, lock] : state.locks()) {
    Known& known = locks_[path];
    if (known.lock == lock) continue;
    known.lock = lock;
    tell(now, path, known);
    any = true;
  }
  if (!any) return;
  for (const auto& [host, belief] : beliefs_) show(now, host, belief);
}

void LockView::waiting(Instant now, const frontend::chubby::LockQueue::Lines& lines) {
  for (auto& [path, known] : locks_) {
    std::vector<SessionId> sessions;
    if (const auto line = lines.find(path); line != lines.end()) {
      for (const auto& waiter : line->second) sessions.push_back(waiter.holder.session);
    }
    if (sessions == known.waiting) continue;
    known.waiting = std::move(sessions);
    tell(now, path, known);
  }
}

void LockView::tell(Instant now, const std::string& path, Known& known) {
  recording::Lock lock;
  for (const state::LockPlace& place : known.lock.places()) {
    if (place.lost) {
      lock.note = fmt::format("lock-delay of {}: {} had it", to_text(Duration::millis(place.delay_ms)),
                              name_of(place.holder.session));
      continue;
    }
    lock.holder.append(lock.holder.empty() ? "" : ", ").append(name_of(place.holder.session));
  }
  for (const SessionId session : known.waiting) {
    const auto has_it = [session](const state::LockPlace& place) { return place.holder.session == session; };
    if (std::ranges::none_of(known.lock.places(), has_it)) lock.waiting.push_back(name_of(session));
  }
  if (const Zxid generation = known.lock.generation(); generation != Zxid()) {
    lock.generation = fmt::format("{}:{}", generation.epoch().value, generation.counter());
  }
  if (lock == known.told) return;
  known.told = lock;
  out_.lock(now, path, lock);
}

void LockView::believes(Instant now, uint32_t host, Belief belief) {
  beliefs_[host] = std::move(belief);
  show(now, host, beliefs_[host]);
}

void LockView::show(Instant now, uint32_t host, const Belief& belief) {
  const auto its = sessions_.find(host);
  const SessionId session = its == sessions_.end() ? SessionId() : its->second;
  const bool is_right = std::ranges::any_of(locks_, [&](const auto& one) {
    return std::ranges::any_of(one.second.lock.places(), [&](const state::LockPlace& place) {
      return place.holder.session == session && !place.lost;
    });
  });
  if (belief.holds && !is_right) {
    places_.becomes(now, host, {.is = "thinks it holds the lock", .look = Look::belief});
  } else {
    places_.becomes(now, host, {.is = belief.is, .look = belief.look});
  }
}

}  // namespace conclave::sim
