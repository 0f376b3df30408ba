#include "frontend/zookeeper/watches/delivery.h"

#include "base/probe.h"
#include "frontend/zookeeper/watches/event_frame.h"

namespace conclave::frontend::zookeeper {
namespace {

constexpr size_t kAtOnce = 64;  // watchers or watches
constexpr size_t kLookup = 2 * cost::kItem;

WatchEvent to_watch_event(state::NodeEventKind kind) {
  switch (kind) {
    case state::NodeEventKind::created:
      return WatchEvent::created;
    case state::NodeEventKind::deleted:
      return WatchEvent::deleted;
    case state::NodeEventKind::data_changed:
      return WatchEvent::data_changed;
    case state::NodeEventKind::children_changed:
      return WatchEvent::children_changed;
  }
  return WatchEvent::data_changed;
}

}  // namespace

void Delivery::begin(const state::Applied& applied) {
  if (is_busy()) {  // D1
    Budget all = Budget::unlimited();
    deliver_waiting(all);
  }
  zxid_ = applied.zxid;
  auto event = jobs_.within_lane(env::Lane::events, [&](Budget& budget) {
    auto next = applied.events.begin();
    while (next != applied.events.end() && deliver(to_watch_event(next->kind), next->path, *next->acl, budget)) ++next;
    return next;
  });
  if (event == applied.events.end()) return;
  CONCLAVE_PROBE("zookeeper.events-in-slices");
  for (; event != applied.events.end(); ++event) {
    waiting_.push_back({to_watch_event(event->kind), std::string(event->path), event->acl});
  }
  host_.pause_applying(true);
  job_.wake();
}

env::Progress Delivery::work(Budget& budget) {
  catch_up_work_ = 0;
  if (is_busy()) deliver_waiting(budget);
  // This makes progress even if events take the whole budget of every turn.
  while (!forgotten_.empty()) {
    const size_t removed = watches_.remove_all(forgotten_.front(), kAtOnce);
    if (removed < kAtOnce) forgotten_.pop_front();
    budget.spend((removed + 1) * cost::kUpdate);
    if (budget.is_spent()) break;
  }
  return env::done_if(!is_busy() && forgotten_.empty());
}

bool Delivery::deliver_waiting(Budget& budget) {
  for (; !waiting_.empty(); waiting_.pop_front()) {
    const Event& event = waiting_.front();
    if (!deliver(event.kind, event.path, *event.acl, budget)) return false;
  }
  caught_up_.clear();
  host_.pause_applying(false);
  return true;
}

bool Delivery::deliver(WatchEvent kind, std::string_view path, const state::Acl& acl, Budget& budget) {
  BytesView frame;
  while (!budget.is_spent()) {
    const std::vector<WatcherId>& watchers = watches_.matching(kind, path, next_, UINT64_MAX, kAtOnce);
    budget.spend(kLookup);
    if (frame.empty() && !watchers.empty()) frame = frame_of(kind, path);
    for (const WatcherId watcher : watchers) {
      next_ = watcher + 1;
      if (caught_up_.contains(watcher)) continue;
      watches_.spend(watcher, kind, path);
      host_.tell_watcher(watcher, frame, acl);
      budget.spend(cost::kUpdate + frame.size() * cost::kByte + acl.size() * cost::kStep);
      if (budget.is_spent() && watcher != watchers.back()) return false;
    }
    if (watchers.size() < kAtOnce) return next_ = 0, true;
  }
  return false;
}

void Delivery::deliver_waiting_to(WatcherId watcher) {
  if (!caught_up_.insert(watcher).second || watches_.watch_count(watcher) == 0) return;
  CONCLAVE_PROBE("zookeeper.events-before-a-reply");
  for (auto event = waiting_.begin() + (watcher < next_ ? 1 : 0); event != waiting_.end(); ++event) {
    if (watches_.matching(event->kind, event->path, watcher, watcher, 1).empty()) continue;
    watches_.spend(watcher, event->kind, event->path);
    host_.tell_watcher(watcher, frame_of(event->kind, event->path), *event->acl);
  }
  jobs_.charge(waiting_.size() * kLookup);
  catch_up_work_ += waiting_.size() * kLookup;
}

bool Delivery::try_deliver_to(WatcherId watcher, bool lacks_memory) {
  const bool is_behind = !caught_up_.contains(watcher) && watches_.watch_count(watcher) > 0;
  if (is_behind && (lacks_memory || catch_up_work_ > 2 * static_cast<size_t>(jobs_.slice()))) return false;
  deliver_waiting_to(watcher);
  return true;
}

void Delivery::forget(WatcherId watcher) {
  const size_t removed = watches_.remove_all(watcher, kAtOnce);
  jobs_.charge(removed * cost::kUpdate);
  if (removed < kAtOnce) return;
  forgotten_.push_back(watcher);
  job_.wake();
}

BytesView Delivery::frame_of(WatchEvent kind, std::string_view path) {
  frame_.clear();
  write_event(kind, path, zxid_, &frame_);
  return frame_;
}

}  // namespace conclave::frontend::zookeeper
