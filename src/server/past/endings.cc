#include "server/past/endings.h"

#include <utility>

#include "state/keys/keyspace.h"

namespace conclave::server {
namespace {

// A lease without keys ends without a revision of its own.
uint64_t keys_deleted_with(int64_t lease, const keys::Keyspace& keyspace) {
  const uint64_t first = keyspace.first_change_of(keyspace.revision());
  if (first == keyspace.end_of_changes()) return 0;
  const keys::Version& change = keyspace.change(first);
  const bool is_its = change.is_deletion() && change.previous != nullptr && change.previous->lease() == lease;
  return is_its ? keyspace.end_of_changes() - first : 0;
}

}  // namespace

void Endings::on_state_replaced(int64_t now_ms) {
  sessions_.gap(now_ms);
  losses_.gap(now_ms);
  usual_.gap(now_ms);
}

void Endings::keep(const state::Applied& applied, const state::Service& state, uint64_t* last_n) {
  using What = LockChange::What;
  const int64_t at_ms = state.last_time_ms();
  const bool by_cell = applied.origin == state::RequestTag();
  if (const int64_t lease = applied.ended_lease; lease != 0 && by_cell) {
    leases_.add({.n = ++*last_n, .at_ms = at_ms, .lease = lease, .keys = keys_deleted_with(lease, state.keyspace())});
  }
  const bool session_ended = applied.ending_session != SessionId();
  const auto ending = session_ended ? state.session(applied.ending_session) : std::nullopt;
  const bool expired =
      by_cell && (ending ? ending->timeout_ms : applied.session_end.timeout_ms) != state::kClosedByClient;
  const auto change = [&](Latest<LockChange>& kept, const std::string& path, What what,
                          SessionId holder) -> LockChange& {
    return kept.add({.n = ++*last_n,
                     .at_ms = at_ms,
                     .zxid = applied.zxid,
                     .path = path,
                     .what = what,
                     .holder = holder,
                     .session_ended = session_ended});
  };
  for (const SessionId session : applied.closed_sessions) {
    sessions_.add({.n = ++*last_n,
                   .at_ms = at_ms,
                   .zxid = applied.zxid,
                   .session = session,
                   .expired = expired,
                   .was = applied.session_end});
  }
  for (const state::LockClaim& lost : applied.lost_locks) {
    const state::Lock* const lock = state.lock(lost.path);
    const state::LockPlace* const place = lock == nullptr ? nullptr : lock->place_of(lost.holder);
    change(losses_, lost.path, What::lost, lost.holder.session).delay_ms = place == nullptr ? 0 : place->delay_ms;
  }
  for (const state::LockClaim& removed : applied.removed_locks) {
    change(losses_, removed.path, What::removed, removed.holder.session).by = applied.session;
  }
  for (const std::string& path : applied.released_locks) {
    if (session_ended) {
      change(expired ? losses_ : usual_, path, What::released, applied.ending_session);
    } else if (by_cell) {
      change(losses_, path, What::free_again, SessionId());
    } else {
      change(usual_, path, What::released, applied.session);
    }
  }
  for (const std::string& path : applied.acquired_locks) change(usual_, path, What::acquired, applied.session);
}

}  // namespace conclave::server
