#include "state/keys/planner/overlay.h"

#include <algorithm>

namespace conclave::keys {
namespace {

constexpr size_t kPurgeKeysMin = 1000;
constexpr size_t kPurgeBytesMin = 1 << 20;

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
         (purged_leases_.contains(applied.lease()) || purged_spans_.covers({applied.key->name(), {}}));
}

Seen Overlay::seen_of(const Keys::value_type& pending) const {
  Seen seen{Entry::of(pending.second.kv), pending.second.has_applied_value ? keyspace_.find(pending.first) : nullptr};
  seen.entry.key = pending.first;
  return seen;
}

// The first slice tests all pending keys, so it does not matter which of them are applied before the next one.
std::optional<bool> Overlay::any_of(Span span, Searches::Progress at, Test test) const {
  if (span.is_one_key()) {
    ++*at.looked_at;
    at.budget.spend(3 * cost::kStep + span.key.size() / 8);
    const std::optional<Seen> seen = find(span.key);
    return seen && test(*seen);
  }
  auto pending = at.next_key->empty() ? keys_.lower_bound(span.key) : keys_.end();
  for (; pending != keys_.end() && !span.ends_before(pending->first); ++pending, at.budget.spend(cost::kStep)) {
    ++*at.looked_at;
    if (pending->second.kv.version != 0 && test(seen_of(*pending))) return true;
  }
  return keyspace_.any_of(span, {}, at.next_key, at.budget, at.looked_at, [&](const Version& version) {
    if (!keys_.empty()) at.budget.spend(cost::kStep);
    return !is_overridden(version) && test(Seen::of(version));
  });
}

const Overlay::Found& Overlay::search(BytesView key) const {
  if (!key.empty() && key == found_.key) return found_;
  found_.key = key;
  found_.pending = keys_.lower_bound(key);
  found_.is_pending = found_.pending != keys_.end() && found_.pending->first == key;
  found_.applied = found_.is_pending ? nullptr : keyspace_.find(key);
  return found_;
}

std::optional<Seen> Overlay::find(BytesView key) const {
  const Found& found = search(key);
  if (found.is_pending && found.pending->second.kv.version != 0) return seen_of(*found.pending);
  if (found.applied != nullptr && !is_purged(*found.applied)) return Seen::of(*found.applied);
  return std::nullopt;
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

std::optional<bool> Overlay::any_key_of(int64_t lease, Searches::Progress at,
                                        absl::FunctionRef<bool(BytesView)> test) const {
  auto pending = at.next_key->empty() ? leased_.lower_bound({lease, {}}) : leased_.end();
  for (; pending != leased_.end() && pending->first == lease; ++pending, at.budget.spend(cost::kItem)) {
    if (test(pending->second)) return true;
  }
  const auto applied = keyspace_.leases().find(lease);
  if (applied == keyspace_.leases().end()) return false;
  const Index& keys = applied->second.keys;
  const auto first = keys.lower_bound(BytesView(*at.next_key));
  for (auto key = first; key != keys.end(); ++key, at.budget.spend(cost::kItem)) {
    if (key != first && at.budget.is_spent()) return *at.next_key = (*key)->name(), std::nullopt;
    if (!is_overridden(*(*key)->newest) && test((*key)->name())) return true;
  }
  return false;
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

void Overlay::write(const Entry& entry, bool keeps_value) {
  KeyValue kv{{}, entry.create_revision, entry.mod_revision, entry.version, Bytes(entry.value), entry.lease};
  const auto pending = keys_.try_emplace(search(entry.key).pending, Bytes(entry.key));
  found_.key.clear();
  if (keeps_value) kv.value = std::move(pending->second.kv.value);
  if (pending->second.kv.lease != 0) leased_.erase({pending->second.kv.lease, pending->first});
  if (kv.lease != 0) leased_.emplace(kv.lease, pending->first);
  if (pending->second.stamp != stamp_) written_keys_.emplace_back(stamp_, pending);
  pending->second = {stamp_, std::move(kv), keeps_value && pending->second.has_applied_value};
}

bool Overlay::are_few(size_t keys, const Budget& budget) {
  return keys <= 1 || ((deletions_ += keys) < kPurgeKeysMin && std::cmp_less(keys * cost::kUpdate, budget.left()));
}

bool Overlay::add_deletion(const Version& applied, std::vector<BytesView>* keys) {
  if (is_overridden(applied)) return true;
  if (deleted_bytes_ += applied.key->size; deleted_bytes_ > kPurgeBytesMin) return false;
  keys->push_back(applied.key->name());
  return true;
}

void Overlay::write_deletions(const std::vector<BytesView>& keys, Budget& budget) {
  for (const BytesView key : keys) {
    write({.key = key});
    budget.spend(key.size());
  }
  budget.spend((1 + keys.size() + purges_.size()) * cost::kUpdate);
}

void Overlay::delete_keys(Span span, Budget& budget) {
  std::vector<BytesView> keys;
  for (auto one = keys_.lower_bound(span.key); one != keys_.end() && !span.ends_before(one->first); ++one) {
    if (one->second.kv.version != 0) keys.emplace_back(one->first);
  }
  bool are_listed = are_few(keyspace_.extent(span), budget);
  if (are_listed)
    keyspace_.for_each(span, {}, [&](const Version& one) { return are_listed = add_deletion(one, &keys); });
  if (!are_listed) add_purge({stamp_, Bytes(span.key), Bytes(span.end), 0});
  write_deletions(keys, budget);
}

void Overlay::end_lease(int64_t lease, Budget& budget) {
  std::vector<BytesView> keys;
  for (auto one = leased_.lower_bound({lease, {}}); one != leased_.end() && one->first == lease; ++one) {
    keys.push_back(one->second);
  }
  grant_lease(lease, 0);
  if (const auto applied = keyspace_.leases().find(lease); applied != keyspace_.leases().end()) {
    const Index& all = applied->second.keys;
    const auto add = [&](const Key* key) { return add_deletion(*key->newest, &keys); };
    if (!are_few(all.size(), budget) || !std::ranges::all_of(all, add)) add_purge({stamp_, {}, {}, lease});
  }
  write_deletions(keys, budget);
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
