#include "state/keys/keyspace.h"

#include <algorithm>
#include <new>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "base/checksum.h"
#include "base/plant.h"

namespace conclave::keys {
namespace {

template <size_t kCount>
uint64_t digest_of_words(const uint64_t (&words)[kCount]) {
  return xxh3_64({reinterpret_cast<const char*>(words), sizeof(words)});
}

// An object with bytes behind it.
template <class T>
T* make_with(BytesView bytes, const T& head) {
  T* const made = new (::operator new(sizeof(T) + bytes.size())) T(head);
  std::ranges::copy(bytes, reinterpret_cast<char*>(made + 1));
  return made;
}

const Version* existing(const Version* version) {
  return version == nullptr || version->is_deletion() ? nullptr : version;
}

}  // namespace

uint64_t Entry::digest() const {
  return digest_of_words({static_cast<uint64_t>(create_revision), static_cast<uint64_t>(mod_revision),
                          static_cast<uint64_t>(version), static_cast<uint64_t>(lease), xxh3_64(key), xxh3_64(value)});
}

Keyspace::~Keyspace() {
  clear();
}

void Keyspace::clear() {
  CONCLAVE_ASSERT(!snapshot_needs_);
  pins_ = std::make_shared<Pin::Positions>();
  lease_walks_.clear();
  leases_.clear();
  for (Key* const key : std::exchange(keys_, {})) free_key(key);
  census_.clear();
  history_.clear();
  users_ = {};
  urls_.clear();
  open_ = false;
  revision_ = 1;
  compacted_ = -1;
  totals_ = {};
  swept_ = first_kept_ = live_digest_ = live_count_ = leases_digest_ = bytes_ = 0;
}

// --- facts

Verdict Keyspace::apply(const Fact& fact) {
  const int64_t before = revision_;
  Verdict verdict;
  open_ = true;
  std::visit([&](const auto& one) { apply_one(one, &verdict); }, fact);
  verdict.revision = revision_;
  verdict.changed = revision_ != before;
  return verdict;
}

void Keyspace::apply_one(const ChangeFact& fact, Verdict* verdict) {
  CONCLAVE_ASSERT(fact.revision == revision_ + 1);
  revision_ = fact.revision;
  uint32_t place = 0;
  for (const auto& one : fact.writes) std::visit([&](const auto& what) { write(what, place++); }, one);
  verdict->branches = fact.branches;
}

void Keyspace::write(const PutFact& put, uint32_t place) {
  Key* const key = key_named(put.key);
  const Version* const before = existing(key->newest);
  CONCLAVE_ASSERT(put.version == (before == nullptr ? 1 : before->version + 1));
  if (put.keeps_value) CONCLAVE_ASSERT(before != nullptr);
  const BytesView value = put.keeps_value ? before->value() : put.value;
  Version* const version =
      add_version(key, {put.key, value, put.create_revision, revision_, put.version, put.lease}, place);
  add_to_history(version);
  move_to_lease(*version);
}

void Keyspace::write(Span deletion, uint32_t place) {
  for_each(deletion, {}, [&](const Version& last) {
    Version* const version = add_version(last.key, {.key = last.key->name(), .mod_revision = revision_}, place);
    add_to_history(version);
    move_to_lease(*version);
    return true;
  });
}

void Keyspace::apply_one(const CompactRequest& fact, Verdict*) {
  CONCLAVE_ASSERT(fact.revision > compacted_);
  CONCLAVE_ASSERT(fact.revision <= revision_);
  compact(fact.revision);
}

void Keyspace::apply_one(const GrantRequest& fact, Verdict* verdict) {
  const bool is_new = leases_.try_emplace(fact.lease, Lease{.ttl_seconds = fact.ttl_seconds, .keys = {}}).second;
  CONCLAVE_ASSERT(is_new);
  tell_lease_walks(fact.lease, 0);
  leases_digest_ += digest_of(fact.lease, fact.ttl_seconds);
  verdict->ttl_seconds = fact.ttl_seconds;
}

void Keyspace::apply_one(const LeaseEndFact& fact, Verdict*) {
  const auto lease = leases_.extract(fact.lease);
  CONCLAVE_ASSERT(!lease.empty());
  CONCLAVE_ASSERT(fact.revision == revision_ + (lease.mapped().keys.empty() ? 0 : 1));
  tell_lease_walks(fact.lease, lease.mapped().ttl_seconds);
  leases_digest_ -= digest_of(fact.lease, lease.mapped().ttl_seconds);
  revision_ = fact.revision;
  for (Key* const key : lease.mapped().keys) {
    add_to_history(add_version(key, {.key = key->name(), .mod_revision = revision_}, 0));
  }
}

void Keyspace::tell_lease_walks(int64_t lease, int64_t ttl_seconds) {
  for (const auto& walk : lease_walks_) {
    const auto former = walk.lock();
    if (former == nullptr || lease <= former->listed) continue;
    const auto [known, is_new] = former->ttls.try_emplace(lease, ttl_seconds);
    if (!is_new && known->second == 0) former->ttls.erase(known);  // it has come and gone
  }
}

void Keyspace::apply_one(const UsersChange& fact, Verdict*) {
  users_.apply(fact);
}

void Keyspace::apply_one(const AnnounceRequest& fact, Verdict*) {
  if (fact.url.empty()) {
    urls_.erase(fact.member);
  } else {
    urls_[fact.member] = fact.url;
  }
}

void Keyspace::apply_one(const ImportRequest& fact, Verdict*) {
  CONCLAVE_ASSERT(fact.revision >= revision_);
  revision_ = fact.revision;
  compact(revision_ + 1);
  ++imports_;
  pins_ = std::make_shared<Pin::Positions>();
  for (const KeyValue& kv : fact.kvs) {
    Key* const key = key_named(kv.key);
    if (existing(key->newest) == nullptr)
      move_to_lease(*add_version(key, Entry::of(kv), Version::kImported | imports_));
  }
}

void Keyspace::apply_one(const RestoreRequest& fact, Verdict*) {
  CONCLAVE_ASSERT(fact.revision > revision_);
  revision_ = fact.revision;
  compact(revision_);
}

// --- versions

Key* Keyspace::key_named(BytesView name) {
  const auto next = keys_.lower_bound(name);
  if (next != keys_.end() && (*next)->name() == name) return *next;
  bytes_ += key_bytes(name.size());
  Key* const key = *keys_.insert(next, make_with(name, Key{.newest = nullptr, .size = name.size()}));
  census_.entered(name);
  return key;
}

Version* Keyspace::add_version(Key* key, const Entry& entry, uint32_t place) {
  const Version* const before = existing(key->newest);
  if ((before == nullptr) != (entry.version == 0)) census_.changed(entry.key, before == nullptr);
  if (before != nullptr) {
    live_digest_ -= before->digest;
    --live_count_;
  }
  key->newest = make_with(entry.value, Version{.previous = key->newest,
                                               .key = key,
                                               .create_revision = entry.create_revision,
                                               .mod_revision = entry.mod_revision,
                                               .version = entry.version,
                                               .lease = entry.lease,
                                               .digest = entry.digest(),
                                               .value_size = static_cast<uint32_t>(entry.value.size()),
                                               .place = place});
  bytes_ += version_bytes(entry.value.size());
  if (!key->newest->is_deletion()) {
    live_digest_ += key->newest->digest;
    ++live_count_;
  }
  return key->newest;
}

void Keyspace::add_to_history(Version* version) {
  history_.push_back({version, totals_});
  bytes_ += kHistoryEntryBytes;
  totals_.digest += version->digest;
  totals_.bytes += kHistoryEntryBytes;
  if (version->is_deletion()) totals_.bytes += version_bytes(0) + key_bytes(version->key->size);
  if (const Version* const replaced = existing(version->previous)) {
    totals_.digest += 3 * replaced->digest;
    totals_.bytes += version_bytes(replaced->value_size);
  }
}

void Keyspace::move_to_lease(const Version& version) {
  const int64_t former = version.previous == nullptr ? 0 : version.previous->lease;
  if (former == version.lease) return;
  if (former != 0 && (version.is_deletion() || !CONCLAVE_PLANT(key_stays_with_lease))) {
    leases_.at(former).keys.erase(version.key);
  }
  if (version.lease != 0) leases_.at(version.lease).keys.insert(version.key);
}

const Version* Keyspace::find(BytesView key, Moment moment) const {
  const auto found = keys_.find(key);
  return found == keys_.end() ? nullptr : (*found)->at(moment);
}

// --- the history

uint64_t Keyspace::first_change_after(Moment moment) const {
  const auto first = std::ranges::partition_point(history_, [&](const Change& change) {
    return std::pair(change.version->mod_revision, change.version->place) < std::pair(moment.revision, moment.writes);
  });
  return swept_ + static_cast<uint64_t>(first - history_.begin());
}

uint64_t Keyspace::first_change_of(int64_t revision) const {
  auto first =
      std::ranges::lower_bound(history_, revision, {}, [](const Change& c) { return c.version->mod_revision; });
  while (first != history_.end() && first->version->mod_revision == compacted_ && first->version->is_deletion() &&
         CONCLAVE_PLANT(deletion_at_mark_dropped)) {
    ++first;
  }
  return swept_ + static_cast<uint64_t>(first - history_.begin());
}

void Keyspace::compact(int64_t revision) {
  first_kept_ = first_change_of(revision);
  compacted_ = revision;
}

int64_t Keyspace::compaction_for(uint64_t history_bytes) const {
  if (this->history_bytes() <= history_bytes) return compacted_;
  const auto first = std::ranges::partition_point(
      history_, [&](const Change& change) { return totals_.bytes - change.before.bytes > history_bytes; });
  return std::min(std::prev(first)->version->mod_revision + 1, revision_);
}

uint64_t Keyspace::first_needed() const {
  return std::min(snapshot_needs_.value_or(UINT64_MAX), pins_->empty() ? UINT64_MAX : *pins_->begin());
}

uint64_t Keyspace::compacted_bytes_from(uint64_t position) const {
  return position < first_kept_ ? totals_at(first_kept_).bytes - totals_at(position).bytes : 0;
}

// The version itself stays as a part of the base, unless it is a deletion; all that it has replaced goes.
void Keyspace::sweep(size_t versions) {
  for (; versions > 0 && can_sweep(); --versions, ++swept_) {
    Version* const version = history_.front().version;
    history_.pop_front();
    bytes_ -= kHistoryEntryBytes;
    free_from(std::exchange(version->previous, nullptr));
    if (Key* const key = version->key; version->is_deletion() && key->newest == version) {
      keys_.erase(key);
      census_.left(key->name());
      free_key(key);
    }
  }
}

void Keyspace::free_from(Version* version) {
  while (version != nullptr) {
    bytes_ -= version_bytes(version->value_size);
    ::operator delete(std::exchange(version, version->previous));
  }
}

void Keyspace::free_key(Key* key) {
  free_from(key->newest);
  bytes_ -= key_bytes(key->size);
  ::operator delete(key);
}

// --- figures

uint64_t Keyspace::digest_of(int64_t lease, int64_t ttl_seconds) {
  return digest_of_words({static_cast<uint64_t>(lease), static_cast<uint64_t>(ttl_seconds)});
}

uint64_t Keyspace::digest() const {
  if (!open_) return 0;
  uint64_t urls = 0;
  for (const auto& [member, url] : urls_) urls += xxh3_64(url, member);
  const int64_t compacted = CONCLAVE_PLANT(snapshot_forgets_mark) ? 0 : compacted_;
  return digest_of_words({static_cast<uint64_t>(revision_), static_cast<uint64_t>(compacted), live_digest_,
                          totals_.digest - totals_at(first_kept_).digest, leases_digest_, users_.digest(), urls});
}

uint64_t room_in(const Keyspace& keyspace, uint64_t state_bytes, uint64_t proposed, uint64_t bytes_max) {
  const auto left = [&](uint64_t used, uint64_t max) { return max - std::min(max, used + proposed); };
  return std::min(left(state_bytes, bytes_max), left(keyspace.history_bytes(), bytes_max / 2));
}

}  // namespace conclave::keys
