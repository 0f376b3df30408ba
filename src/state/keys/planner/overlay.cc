#include "state/keys/planner/overlay.h"

#include <algorithm>

namespace conclave::keys {
namespace {

constexpr size_t kPurgeKeysMin = 1000;

}  // namespace

void Overlay::add_purge(Purge purge) {
  if (purge.lease != 0) {
    purged_leases_.insert(purge.lease);
  } else {
    purged_spans_.add({purge.key, purge.end});
  }
  purges_.push_back(std::move(purge));
}

bool Overlay::is_purged(const Version& applied) const {
  return !purges_.empty() &&
         (purged_leases_.contains(applied.lease) || purged_spans_.covers({applied.key->name(), {}}));
}

Entry Overlay::entry_of(const Keys::value_type& pending) {
  Entry entry = Entry::of(pending.second.kv);
  entry.key = pending.first;
  return entry;
}

size_t Overlay::for_each(Span span, Visit visit) const {
  auto pending = keys_.lower_bound(span.key);
  size_t looked_at = 0;
  bool goes_on = true;
  const auto visit_pending = [&] {
    const Entry entry = entry_of(*pending++);
    ++looked_at;
    goes_on = entry.version == 0 || visit(entry);
  };
  const size_t applied = keyspace_.for_each(span, {}, [&](const Version& version) {
    const BytesView key = version.key->name();
    while (goes_on && pending != keys_.end() && pending->first < key) visit_pending();
    if (!goes_on) return false;
    if (pending == keys_.end() || pending->first != key) return goes_on = is_purged(version) || visit(version.entry());
    visit_pending();
    return goes_on;
  });
  while (goes_on && pending != keys_.end() && !span.ends_before(pending->first)) visit_pending();
  return looked_at + applied;
}

std::optional<Entry> Overlay::find(BytesView key) const {
  if (const auto pending = keys_.find(key); pending != keys_.end()) {
    return pending->second.kv.version == 0 ? std::nullopt : std::optional(entry_of(*pending));
  }
  const Version* const applied = keyspace_.find(key);
  return applied == nullptr || is_purged(*applied) ? std::nullopt : std::optional(applied->entry());
}

int64_t Overlay::ttl_seconds(int64_t lease) const {
  if (const auto pending = leases_.find(lease); pending != leases_.end()) return pending->second.ttl_seconds;
  const auto applied = keyspace_.leases().find(lease);
  return applied == keyspace_.leases().end() ? 0 : applied->second.ttl_seconds;
}

std::vector<int64_t> Overlay::leases() const {
  std::vector<int64_t> all;
  for (const auto& [id, lease] : keyspace_.leases()) {
    if (!leases_.contains(id)) all.push_back(id);
  }
  for (const auto& [id, lease] : leases_) {
    if (lease.ttl_seconds != 0) all.push_back(id);
  }
  return all;
}

bool Overlay::all_keys_of(int64_t lease, absl::FunctionRef<bool(BytesView)> visit) const {
  if (const auto applied = keyspace_.leases().find(lease); applied != keyspace_.leases().end()) {
    for (const Key* const key : applied->second.keys) {
      if (!keys_.contains(key->name()) && !is_purged(*key->newest) && !visit(key->name())) return false;
    }
  }
  for (auto one = leased_.lower_bound({lease, {}}); one != leased_.end() && one->first == lease; ++one) {
    if (!visit(one->second)) return false;
  }
  return true;
}

std::optional<std::pair<BytesView, BytesView>> Overlay::bounds_of(int64_t lease) const {
  std::optional<std::pair<BytesView, BytesView>> bounds;
  const auto widen = [&](BytesView key) {
    bounds = bounds ? std::pair(std::min(bounds->first, key), std::max(bounds->second, key)) : std::pair(key, key);
  };
  const auto applied = keyspace_.leases().find(lease);
  if (applied != keyspace_.leases().end() && !applied->second.keys.empty()) {
    widen((*applied->second.keys.begin())->name());
    widen((*applied->second.keys.rbegin())->name());
  }
  const auto first = leased_.lower_bound({lease, {}});
  const auto end = lease == INT64_MAX ? leased_.end() : leased_.lower_bound({lease + 1, {}});
  if (first != end) {
    widen(first->second);
    widen(std::prev(end)->second);
  }
  return bounds;
}

void Overlay::write(const Entry& entry) {
  KeyValue kv{{}, entry.create_revision, entry.mod_revision, entry.version, Bytes(entry.value), entry.lease};
  auto pending = keys_.lower_bound(entry.key);
  if (pending == keys_.end() || pending->first != entry.key)
    pending = keys_.emplace_hint(pending, entry.key, PendingKey());
  if (pending->second.kv.lease != 0) leased_.erase({pending->second.kv.lease, pending->first});
  if (kv.lease != 0) leased_.emplace(kv.lease, pending->first);
  if (pending->second.stamp != stamp_) written_keys_.emplace_back(stamp_, pending);
  pending->second = {stamp_, std::move(kv)};
}

size_t Overlay::write_deletions(const std::vector<BytesView>& keys) {
  for (const BytesView key : keys) write({.key = key});
  return keys.size();
}

size_t Overlay::delete_keys(Span span) {
  std::vector<BytesView> keys;
  for_each(span, [&](const Entry& entry) {
    keys.push_back(entry.key);
    return keys.size() < kPurgeKeysMin;
  });
  if (keys.size() < kPurgeKeysMin) return write_deletions(keys);
  keys.clear();
  for (auto one = keys_.lower_bound(span.key); one != keys_.end() && !span.ends_before(one->first); ++one) {
    keys.emplace_back(one->first);
  }
  add_purge({stamp_, Bytes(span.key), Bytes(span.end), 0});
  return write_deletions(keys) + keyspace_.extent(span);
}

size_t Overlay::end_lease(int64_t lease) {
  std::vector<BytesView> keys;
  const bool are_few = all_keys_of(lease, [&](BytesView key) {
    keys.push_back(key);
    return keys.size() < kPurgeKeysMin;
  });
  grant_lease(lease, 0);
  if (are_few) return write_deletions(keys);
  keys.clear();
  for (auto one = leased_.lower_bound({lease, {}}); one != leased_.end() && one->first == lease; ++one) {
    keys.push_back(one->second);
  }
  add_purge({stamp_, {}, {}, lease});
  const auto applied = keyspace_.leases().find(lease);
  return write_deletions(keys) + (applied == keyspace_.leases().end() ? 0 : applied->second.keys.size());
}

void Overlay::grant_lease(int64_t lease, int64_t ttl_seconds) {
  leases_[lease] = {stamp_, ttl_seconds};
  written_leases_.emplace_back(stamp_, lease);
}

void Overlay::change_users(const UsersChange& change) {
  if (!users_) users_ = keyspace_.users();
  users_->apply(change);
}

void Overlay::drop_through(uint64_t stamp) {
  if (!purges_.empty() && purges_.front().stamp <= stamp) {
    purged_spans_ = {};
    purged_leases_.clear();
    for (Purge& purge : std::exchange(purges_, {})) {
      if (purge.stamp > stamp) add_purge(std::move(purge));
    }
  }
  for (; !written_keys_.empty() && written_keys_.front().first <= stamp; written_keys_.pop_front()) {
    const auto [written, pending] = written_keys_.front();
    if (pending->second.stamp != written) continue;  // a later fact has written it again
    if (pending->second.kv.lease != 0) leased_.erase({pending->second.kv.lease, pending->first});
    keys_.erase(pending);
  }
  for (; !written_leases_.empty() && written_leases_.front().first <= stamp; written_leases_.pop_front()) {
    const auto [written, lease] = written_leases_.front();
    if (leases_.at(lease).stamp == written) leases_.erase(lease);
  }
}

}  // namespace conclave::keys
