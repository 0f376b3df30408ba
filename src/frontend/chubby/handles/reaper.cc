#include "frontend/chubby/handles/reaper.h"

#include <algorithm>
#include <utility>

#include "frontend/chubby/costs.h"

namespace conclave::frontend::chubby {

Reaper::Reaper(env::Executor& executor, replica::ReplicaPort& replica, const ServedHandles& handles,
               FailOverSteps& steps, Epoch epoch, Duration grace)
    : executor_(executor),
      replica_(replica),
      handles_(handles),
      steps_(steps),
      epoch_(epoch),
      grace_(grace),
      job_(executor, "deleting ephemeral files that no client has open",
           [this](Budget& budget) { return review_all(budget); }) {}

void Reaper::settle(SessionId session, Instant handles_due) {
  if (absent_.erase(session) > 0) handles_due_ = std::max(handles_due_, handles_due);
}

void Reaper::on_tick(Instant now) {
  // A client with very many handles sends them in several calls.
  constexpr Duration kQuiet = Duration::seconds(2);
  if (!quiet_since_ && absent_.empty() && now >= handles_due_) quiet_since_ = now;
  const bool knows_all_handles = quiet_since_ && now - *quiet_since_ >= kQuiet;
  if (now < next_review_ && (reaps_ || !knows_all_handles)) return;
  reaps_ = true;
  steps_.reach(FailOverStep::reaping);
  next_review_ = now + grace_;  // again, for what could not be decided
  if (last_reviewed_) return;
  last_reviewed_.emplace();
  job_.run_now();
}

env::Progress Reaper::review_all(Budget& budget) {
  constexpr size_t kPage = 32;
  constexpr size_t kReapingMax = 1000;
  while (last_reviewed_) {
    if (budget.is_spent()) return env::Progress::more;
    if (reaping_.size() >= kReapingMax) return env::Progress::blocked;
    const auto nodes = replica_.state().nodes_that_live_while_open(*last_reviewed_, kPage);
    const size_t before = reaping_.size();
    for (const auto& [path, instance] : nodes) review(path, instance);
    budget.spend(nodes.size() * cost::kUpdate + (reaping_.size() - before) * kSubmitCost);
    last_reviewed_ = nodes.size() == kPage ? std::optional(nodes.back().first) : std::nullopt;
  }
  return env::Progress::done;
}

void Reaper::review(const std::string& path) {
  const auto node = replica_.state().get(path, state::super_identities());
  if (node && state::lives_while_open(node->kind)) review(path, node->stat.czxid);
}

void Reaper::review(const std::string& path, Zxid instance) {
  const bool knows_all_handles = instance.epoch() == epoch_;
  if ((!reaps_ && !knows_all_handles) || handles_.is_open(path, instance) || reaping_.contains(path)) return;
  // Deleting the file would end a lock-delay, or take the lock from a holder that has not presented its handle yet.
  const auto is_needed = [&](const state::LockPlace& place) { return place.lost || !knows_all_handles; };
  const state::Lock* const lock = replica_.state().lock(path);
  if (lock != nullptr && std::ranges::any_of(lock->places(), is_needed)) return;
  reaping_[path];
  replica_.submit({.session = SessionId(),
                   .identities = state::super_identities(),
                   .body = state::ReapUnopenedRequest{.path = path, .instance = instance, .epoch = epoch_},
                   .guard = std::nullopt,
                   .call = {}},
                  alive_.guard([this, path](const replica::Reply&) {
                    auto settled = reaping_.extract(path);
                    for (Task& then : settled.mapped()) executor_.post(alive_.guard(std::move(then)));
                  }));
}

}  // namespace conclave::frontend::chubby
