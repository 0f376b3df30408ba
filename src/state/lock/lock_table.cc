#include "state/lock/lock_table.h"

#include "base/assert.h"
#include "base/checksum.h"

namespace conclave::state {
namespace {

// LockTable::memory_bytes_of() includes the first holder.
uint64_t bytes_of_further_holders(std::string_view path, const Lock& lock) {
  return lock.places().empty() ? 0 : (lock.places().size() - 1) * (128 + path.size());
}

}  // namespace

uint64_t lock_digest(std::string_view path, const Lock& lock) {
  Bytes bytes;
  encode(lock, &bytes);
  return xxh3_64(bytes, xxh3_64(path));
}

const Lock* LockTable::find(std::string_view path) const {
  const auto it = locks_.find(path);
  return it == locks_.end() ? nullptr : &it->second;
}

template <class Change>
void LockTable::change(std::string_view path, Lock& lock, Change how) {
  digest_ -= lock_digest(path, lock);
  memory_bytes_ -= bytes_of_further_holders(path, lock);
  how(lock);
  memory_bytes_ += bytes_of_further_holders(path, lock);
  digest_ += lock_digest(path, lock);
}

void LockTable::acquire(std::string_view path, LockHolder holder, LockMode mode, int64_t delay_ms, Zxid zxid) {
  auto it = locks_.find(path);
  if (it == locks_.end()) {
    it = locks_.try_emplace(std::string(path)).first;
    digest_ += lock_digest(path, it->second);
    memory_bytes_ += memory_bytes_of(path);
  }
  change(path, it->second, [&](Lock& lock) { lock.acquire(holder, mode, delay_ms, zxid); });
  add(held_, path, holder);
}

void LockTable::release(std::string_view path, LockHolder holder) {
  const auto it = locks_.find(path);
  CONCLAVE_ASSERT(it != locks_.end());
  const LockPlace* place = it->second.place_of(holder);
  CONCLAVE_ASSERT(place != nullptr);
  remove(place->lost ? lost_ : held_, path, holder);
  change(path, it->second, [&](Lock& lock) { lock.release(holder); });
}

void LockTable::lose(std::string_view path, LockHolder holder) {
  const auto it = locks_.find(path);
  CONCLAVE_ASSERT(it != locks_.end());
  change(path, it->second, [&](Lock& lock) { lock.lose(holder); });
  remove(held_, path, holder);
  add(lost_, path, holder);
}

void LockTable::forget(std::string_view path) {
  const auto it = locks_.find(path);
  if (it == locks_.end()) return;
  for (const LockPlace& place : it->second.places()) remove(place.lost ? lost_ : held_, path, place.holder);
  digest_ -= lock_digest(path, it->second);
  memory_bytes_ -= memory_bytes_of(path) + bytes_of_further_holders(path, it->second);
  locks_.erase(it);
}

void LockTable::restore(std::string_view path, Lock lock) {
  for (const LockPlace& place : lock.places()) add(place.lost ? lost_ : held_, path, place.holder);
  digest_ += lock_digest(path, lock);
  memory_bytes_ += memory_bytes_of(path) + bytes_of_further_holders(path, lock);
  const bool inserted = locks_.try_emplace(std::string(path), std::move(lock)).second;
  CONCLAVE_ASSERT(inserted);
}

void LockTable::clear(Discarded& discarded) {
  discarded.take(locks_);
  for (BySession* const claims : {&held_, &lost_}) {
    discarded.take(*claims, [](auto& session, Discarded& all) { all.take(session.second.places); });
  }
  digest_ = 0;
  memory_bytes_ = 0;
}

std::vector<LockClaim> LockTable::held_by(SessionId session) const {
  std::vector<LockClaim> out;
  if (const auto claims = held_.find(session); claims != held_.end()) {
    for (const auto& [path, handle] : claims->second.places) out.push_back({.path = path, .holder = {session, handle}});
  }
  return out;
}

std::optional<std::string_view> LockTable::held_after(SessionId session, std::string_view after) const {
  const auto claims = held_.find(session);
  if (claims == held_.end()) return std::nullopt;
  const auto next = claims->second.places.upper_bound({std::string(after), UINT64_MAX});
  if (next == claims->second.places.end()) return std::nullopt;
  return next->first;
}

size_t LockTable::path_bytes_held_by(SessionId session) const {
  const auto claims = held_.find(session);
  return claims == held_.end() ? 0 : claims->second.path_bytes;
}

std::vector<LockClaim> LockTable::lost(const LockClaim& after, size_t count) const {
  std::vector<LockClaim> out;
  auto claims = after.path.empty() ? lost_.begin() : lost_.lower_bound(after.holder.session);
  for (; claims != lost_.end() && out.size() < count; ++claims) {
    const auto& places = claims->second.places;
    const bool continues = claims->first == after.holder.session;
    auto place = continues ? places.upper_bound({after.path, after.holder.handle}) : places.begin();
    for (; place != places.end() && out.size() < count; ++place) {
      out.push_back({.path = place->first, .holder = {claims->first, place->second}});
    }
  }
  return out;
}

void LockTable::add(BySession& sessions, std::string_view path, LockHolder holder) {
  Claims& claims = sessions[holder.session];
  const bool inserted = claims.places.emplace(path, holder.handle).second;
  CONCLAVE_ASSERT(inserted);
  claims.path_bytes += path.size();
}

void LockTable::remove(BySession& sessions, std::string_view path, LockHolder holder) {
  const auto claims = sessions.find(holder.session);
  CONCLAVE_ASSERT(claims != sessions.end());
  const size_t erased = claims->second.places.erase({std::string(path), holder.handle});
  CONCLAVE_ASSERT(erased == 1);
  claims->second.path_bytes -= path.size();
  if (claims->second.places.empty()) sessions.erase(claims);
}

}  // namespace conclave::state
