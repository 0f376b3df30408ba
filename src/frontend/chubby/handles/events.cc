#include "frontend/chubby/handles/events.h"

#include <utility>

#include "frontend/chubby/memory_limits.h"
#include "state/tree/path.h"

namespace conclave::frontend::chubby {

Events::Events(env::Executor& executor, ServedHandles& handles, Leases& leases, size_t queued_max)
    : account_(executor.memory()),
      memory_(executor.memory(), env::Use::responses),
      handles_(handles),
      leases_(leases),
      queued_max_(queued_max),
      job_(
          executor, "delivering lock service events", [this](Budget& budget) { return deliver(budget); },
          env::Lane::events) {}

void Events::changed(const state::NodeEvent& event) {
  const std::string_view name = state::name_of(event.path);
  const std::string_view parent = state::parent_path(event.path);
  switch (event.kind) {
    case state::NodeEventKind::created:
      return tell(parent, wire::EVENT_CHILD_CHANGED, wire::Event::CHILD_ADDED, name);
    case state::NodeEventKind::deleted:
      tell(event.path, wire::EVENT_NONE, wire::Event::HANDLE_INVALID);
      return tell(parent, wire::EVENT_CHILD_CHANGED, wire::Event::CHILD_REMOVED, name);
    case state::NodeEventKind::data_changed:
      tell(event.path, wire::EVENT_CONTENT_CHANGED, wire::Event::CONTENT_CHANGED);
      return tell(parent, wire::EVENT_CHILD_CHANGED, wire::Event::CHILD_CHANGED, name);
    case state::NodeEventKind::children_changed:
      return;  // told by the child
  }
}

void Events::tell(std::string_view path, wire::EventBits wanted, wire::Event::Kind kind, std::string_view child) {
  const bool is_deletion = kind == wire::Event::HANDLE_INVALID;
  if (!(is_deletion ? handles_.has_any(path) : handles_.has_listener(path))) return;
  if (is_full()) {
    uint64_t& deleted = lost_[std::string(path)];
    if (is_deletion) deleted = handles_.last_serial();
    return;
  }
  enqueue({.path = std::string(path),
           .wanted = wanted,
           .kind = kind,
           .child = std::string(child),
           .last_serial = handles_.last_serial()});
  if (queue_.size() == 1) job_.run_now();
}

bool Events::is_full() const {
  return queue_.size() >= queued_max_ || !has_room_for_event(account_, memory_.bytes());
}

void Events::enqueue(Delivery delivery) {
  memory_.add(delivery.bytes());
  queue_.push_back(std::move(delivery));
}

env::Progress Events::deliver(Budget& budget) {
  for (; !queue_.empty() || !lost_.empty(); budget.spend(2 * cost::kUpdate)) {
    if (budget.is_spent()) return env::Progress::more;
    if (!lost_.empty() && !is_full()) queue_losses();
    Delivery& delivery = queue_.front();
    Handle* const handle = handles_.next_on(delivery.path, &delivery.place);
    if (handle == nullptr) {
      memory_.remove(delivery.bytes());
      queue_.pop_front();
      continue;
    }
    if (!handle->valid || handle->serial > delivery.last_serial) continue;
    const SessionId session = std::get<SessionId>(*delivery.place);
    if (delivery.kind == wire::Event::HANDLE_INVALID) handle->valid = false;
    if (delivery.kind) {
      tell(session, *handle, delivery.wanted, *delivery.kind, delivery.child);
    } else if (handle->events != 0) {
      leases_.events_lost(session);
    }
  }
  return env::Progress::done;
}

// Queues one name of `lost_`. The names take turns, so that one that changes all the time does not hold up the others.
void Events::queue_losses() {
  const auto next = lost_.upper_bound(last_lost_);
  const auto name = lost_.extract(next != lost_.end() ? next : lost_.begin());
  last_lost_ = name.key();
  if (name.mapped() != 0) {
    enqueue({.path = name.key(), .kind = wire::Event::HANDLE_INVALID, .last_serial = name.mapped()});
  }
  enqueue({.path = name.key(), .last_serial = handles_.last_serial()});
}

void Events::tell(SessionId session, const Handle& handle, wire::EventBits wanted, wire::Event::Kind kind,
                  std::string_view child) {
  const auto bits = static_cast<uint32_t>(wanted);
  if ((handle.events & bits) != bits) return;
  wire::Event event;
  event.set_handle(handle.number);
  event.set_kind(kind);
  event.set_child(std::string(child));
  leases_.event(session, event);
}

}  // namespace conclave::frontend::chubby
