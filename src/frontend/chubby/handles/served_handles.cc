#include "frontend/chubby/handles/served_handles.h"

#include "base/assert.h"
#include "security/tenants/tenant.h"

namespace conclave::frontend::chubby {

ServedHandles::~ServedHandles() {
  for (const auto& [tenant, count] : of_tenants_) tenant->usage.watches -= count;
}

Handle* ServedHandles::find(SessionId session, uint64_t number) {
  const auto found = handles_.find(Key(session, number));
  return found == handles_.end() ? nullptr : &found->second;
}

std::expected<Handle*, wire::Code> ServedHandles::find_for(SessionId session, uint64_t number, wire::Mode mode) {
  Handle* const handle = find(session, number);
  if (handle == nullptr) return std::unexpected(wire::NOT_OPEN);
  if (!handle->valid) return std::unexpected(wire::HANDLE_INVALID);
  if (!handle->may(mode)) return std::unexpected(wire::WRONG_MODE);
  return handle;
}

void ServedHandles::add(SessionId session, Handle handle) {
  const Key key(session, handle.number);
  OnPath& on = by_path_[handle.path];
  on.places.emplace(handle.instance, session, handle.number);
  if (handle.events != 0) ++on.listeners;
  ++counts_[session];
  memory_.add(bytes_of(handle));
  handle.serial = ++last_serial_;
  if (handle.tenant != nullptr) {
    ++handle.tenant->usage.watches;
    ++of_tenants_[handle.tenant];
  }
  const bool is_new = handles_.try_emplace(key, std::move(handle)).second;
  CONCLAVE_ASSERT(is_new);
}

Handle ServedHandles::take(Handles::iterator at) {
  const SessionId session = at->first.first;
  Handle handle = std::move(at->second);
  handles_.erase(at);
  memory_.remove(bytes_of(handle));
  const auto on = by_path_.find(handle.path);
  on->second.places.erase(Place(handle.instance, session, handle.number));
  if (handle.events != 0) --on->second.listeners;
  if (on->second.places.empty()) by_path_.erase(on);
  if (--counts_.at(session) == 0) counts_.erase(session);
  if (handle.tenant != nullptr) {
    --handle.tenant->usage.watches;
    --of_tenants_.at(handle.tenant);
  }
  return handle;
}

std::optional<Handle> ServedHandles::remove(SessionId session, uint64_t number) {
  const auto found = handles_.find(Key(session, number));
  if (found == handles_.end()) return std::nullopt;
  return take(found);
}

std::optional<Handle> ServedHandles::remove_any(SessionId session) {
  const auto first = handles_.lower_bound(Key(session, 0));
  if (first == handles_.end() || first->first.first != session) return std::nullopt;
  return take(first);
}

size_t ServedHandles::count(SessionId session) const {
  const auto found = counts_.find(session);
  return found == counts_.end() ? 0 : found->second;
}

bool ServedHandles::is_open(std::string_view path, Zxid instance) const {
  const auto on = by_path_.find(path);
  if (on == by_path_.end()) return false;
  const auto first = on->second.places.lower_bound(Place(instance, SessionId(INT64_MIN), 0));
  return first != on->second.places.end() && std::get<Zxid>(*first) == instance;
}

bool ServedHandles::has_listener(std::string_view path) const {
  const auto on = by_path_.find(path);
  return on != by_path_.end() && on->second.listeners > 0;
}

Handle* ServedHandles::next_on(std::string_view path, std::optional<Place>* place) {
  const auto on = by_path_.find(path);
  if (on == by_path_.end()) return nullptr;
  const auto& places = on->second.places;
  const auto next = *place ? places.upper_bound(**place) : places.begin();
  if (next == places.end()) return nullptr;
  *place = *next;
  return find(std::get<SessionId>(*next), std::get<uint64_t>(*next));
}

}  // namespace conclave::frontend::chubby
