#include "frontend/chubby/locks/conflicts.h"

#include <algorithm>

namespace conclave::frontend::chubby {

void Conflicts::tell_holders(std::string_view path, state::LockHolder asking) {
  if (!handles_.has_listener(path)) return;
  if (const auto running = passes_.find(path); running != passes_.end()) {
    running->second.repeats = true;
    return;
  }
  Pass pass{.asking = asking};
  if (executor_.jobs().within_turn([&](Budget& budget) { return advance(path, pass, budget); })) return;
  passes_.emplace(path, pass);
  job_.wake();
}

bool Conflicts::advance(std::string_view path, Pass& pass, Budget& budget) {
  const state::Lock* const lock = state().lock(path);
  if (lock == nullptr) return true;
  const auto& places = lock->places();
  auto place = pass.last_told ? std::ranges::upper_bound(places, *pass.last_told, {}, &state::LockPlace::holder)
                              : places.begin();
  for (; place != places.end(); ++place, budget.spend(2 * cost::kUpdate)) {
    if (budget.is_spent()) return false;
    pass.last_told = place->holder;
    if (place->lost || place->holder == pass.asking) continue;
    if (const Handle* const handle = handles_.find(place->holder.session, place->holder.handle)) {
      events_.tell(place->holder.session, *handle, wire::EVENT_LOCK_CONFLICT, wire::Event::LOCK_CONFLICT);
    }
  }
  return true;
}

env::Progress Conflicts::work(Budget& budget) {
  for (; !passes_.empty() && !budget.is_spent(); budget.spend(cost::kUpdate)) {
    auto next = passes_.upper_bound(last_path_);
    if (next == passes_.end()) next = passes_.begin();
    auto& [path, pass] = *next;
    last_path_ = path;
    if (!advance(path, pass, budget)) continue;
    if (pass.repeats) {
      pass = {};
    } else {
      passes_.erase(next);
    }
  }
  return env::done_if(passes_.empty());
}

}  // namespace conclave::frontend::chubby
