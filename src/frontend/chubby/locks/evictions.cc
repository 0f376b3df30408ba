#include "frontend/chubby/locks/evictions.h"

#include <fmt/format.h>
#include <ranges>

#include "base/log.h"

namespace conclave::frontend::chubby {

void Evictions::evict(const AskedPtr& asked) {
  requests_.confirm(asked, [this, asked] { answer(*asked); });
}

void Evictions::answer(const Asked& asked) {
  constexpr size_t kLocksAtOnce = 32, kHoldersAtOnce = 100;  // Others follow when the call is repeated.
  const auto handle = handles_.find_for(asked.session, asked.call.evict().handle(), wire::MODE_CHANGE_ACL);
  if (!handle) return replies_.answer(asked, handle.error());
  const std::string path = (*handle)->path;
  const auto acl = state().acl(path, state::super_identities());
  if (!acl) return replies_.answer(asked, wire::HANDLE_INVALID);
  if (!state().permitted(*acl, state::kAdmin, sessions_.at(asked.session).identities)) {
    return replies_.answer(asked, wire::PERMISSION_DENIED);
  }
  const state::Lock* const lock = state().lock(path);
  if (lock == nullptr || !lock->is_held() || lock->generation() != Zxid(asked.call.evict().generation())) {
    return replies_.answer(asked, wire::OK);
  }
  if (deadlines_.size() >= kLocksAtOnce && !is_evicting(path)) return replies_.answer(asked, wire::LOCK_HELD);
  for (const state::LockPlace& place : lock->places() | std::views::take(kHoldersAtOnce)) {
    if (!place.lost && deadlines_[path].try_emplace(place.holder).second) notify(asked, path, place.holder);
  }
  replies_.answer(asked, wire::LOCK_HELD);
}

void Evictions::notify(const Asked& asked, const std::string& path, state::LockHolder holder) {
  const Session& by = sessions_.at(asked.session);
  log::info(
      "chubby", "evicting a lock holder",
      {{"path", path}, {"session", to_string(holder.session)}, {"by", by.link != nullptr ? by.link->peer() : ""}});
  if (audit::Log* const log = settings_.audit_log; log != nullptr && log->wants(audit::Operation::release_lock, path)) {
    log->add({.operation = audit::Operation::release_lock,
              .result = audit::Result::invoked,
              .session = asked.session,
              .who = by.identities,
              .node = path,
              .reason = fmt::format("eviction of session {:#x}", static_cast<uint64_t>(holder.session.value))});
  }
  wire::Event event;
  event.set_handle(holder.handle);
  event.set_kind(wire::Event::HANDLE_INVALID);
  event.set_evicted(true);
  leases_.event(holder.session, event);
}

void Evictions::on_tick(Instant now) {
  for (auto& [path, holders] : deadlines_) {
    const state::Lock* const lock = state().lock(path);
    for (auto& [holder, deadline] : holders) {
      const auto session = sessions_.find(holder.session);
      const state::LockPlace* const place = lock != nullptr ? lock->place_of(holder) : nullptr;
      if (session == sessions_.end() || place == nullptr) continue;
      if (!deadline && !leases_.is_eviction_pending(holder.session, holder.handle)) {
        deadline = now + session->second.lease + Duration::millis(place->delay_ms);
      }
      if (!deadline || now < *deadline) continue;
      deadline.reset();  // If this request fails, it is repeated after another lease.
      replica_.submit({.session = holder.session,
                       .identities = state::super_identities(),
                       .body = state::ReleaseLockRequest{.path = path, .instance = Zxid(), .handle = holder.handle},
                       .guard = std::nullopt,
                       .call = {}},
                      [](const replica::Reply&) {});
    }
  }
}

void Evictions::lock_changed(std::string_view path) {
  const auto known = deadlines_.find(path);
  if (known == deadlines_.end()) return;
  const state::Lock* const lock = state().lock(path);
  std::erase_if(known->second,
                [lock](const auto& entry) { return lock == nullptr || lock->place_of(entry.first) == nullptr; });
  if (known->second.empty()) deadlines_.erase(known);
}

}  // namespace conclave::frontend::chubby
