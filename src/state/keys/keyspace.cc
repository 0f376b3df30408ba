#include "state/keys/keyspace.h"

#include <algorithm>
#include <cstring>
#include <new>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "base/checksum.h"
#include "base/overloaded.h"
#include "base/plant.h"
#include "state/keys/store/allocation.h"

namespace conclave::keys {
namespace {

template <size_t kCount>
uint64_t digest_of_words(const uint64_t (&words)[kCount]) {
  return xxh3_64({reinterpret_cast<const char*>(words), sizeof(words)});
}

// The order of the set stays, because the name does.
void replace_in(Index::iterator place, Key* moved) {
  const_cast<Key*&>(*place) = moved;  // NOLINT(cppcoreguidelines-pro-type-const-cast)
}

const Version* existing(const Version* version) {
  return version == nullptr || version->is_deletion() ? nullptr : version;
}

}  // namespace

uint64_t Entry::digest(uint64_t value_hash) const {
  return digest_of_words({static_cast<uint64_t>(create_revision), static_cast<uint64_t>(mod_revision),
                          static_cast<uint64_t>(version), static_cast<uint64_t>(lease), xxh3_64(key), value_hash});
}

Keyspace::~Keyspace() {
  clear();
}

void Keyspace::clear() {
  Discarded discarded;
  clear(discarded);
}

void Keyspace::clear(Discarded& discarded) {
  CONCLAVE_ASSERT(!unwritten_);
  pins_ = std::make_shared<Pin::Positions>();
  lease_walks_.clear();
  discarded.take(leases_);
  checkpoints_.clear();
  values_.clear(discarded);
  discarded.take(keys_, [](Key* key, Discarded&) { free_key(key); });
  names_.clear(discarded);
  census_.clear();
  page_marks_.clear();
  discarded.take(history_);
  deleted_before_.clear();
  partial_.reset();
  users_ = {};
  urls_.clear();
  open_ = false;
  revision_ = 1;
  compacted_ = -1;
  totals_ = {};
  deleted_and_swept_ = 0;
  deleted_ = swept_ = first_kept_ = live_digest_ = live_count_ = leases_digest_ = checkpoints_digest_ = bytes_ = 0;
}

// --- facts

Verdict Keyspace::apply(const Fact& fact) {
  Budget all = Budget::unlimited();
  return *apply(fact, all);
}

std::optional<Verdict> Keyspace::apply(const Fact& fact, Budget& budget) {
  const int64_t before = revision_;
  Verdict verdict;
  open_ = true;
  if (!partial_) partial_.emplace(end_of_changes(), Sums{live_digest_, totals_.digest});
  const Overloaded apply_slice{[&](const ChangeFact& change) {
                                 verdict.branches = change.branches;
                                 return apply_some(change, *partial_, budget);
                               },
                               [&](const LeaseEndFact& end) { return apply_some(end, budget); },
                               [&](const UsersChange& change) {
                                 budget.spend(users_.cost_of_change());
                                 return users_.apply(change), true;
                               },
                               [&](const auto& other) { return apply_one(other, &verdict), true; }};
  if (!std::visit(apply_slice, fact)) return std::nullopt;
  partial_.reset();
  verdict.revision = revision_;
  verdict.changed = revision_ != before;
  return verdict;
}

bool Keyspace::apply_some(const ChangeFact& fact, Partial& at, Budget& budget) {
  CONCLAVE_ASSERT(fact.revision == revision_ + 1);
  for (; at.place < fact.writes.size(); ++at.place) {
    if (budget.is_spent()) return false;
    if (const auto* const put = std::get_if<PutFact>(&fact.writes[at.place])) {
      const size_t bytes = put->key.size() + write(*put, fact.revision, at.place, budget).value_size();
      budget.spend(2 * cost::kUpdate + bytes / 2);
    } else if (!delete_some(std::get<Span>(fact.writes[at.place]), fact.revision, at, budget)) {
      return false;
    }
  }
  revision_ = fact.revision;
  return true;
}

const Version& Keyspace::write(const PutFact& put, int64_t revision, uint32_t place, Budget& budget) {
  Key* const key = key_named(put.key);
  const Version* const before = existing(key->newest);
  CONCLAVE_ASSERT(put.version == (before == nullptr ? 1 : before->put().version + 1));
  if (put.keeps_value) CONCLAVE_ASSERT(before != nullptr);
  Bytes buffer;
  const BytesView value = put.keeps_value ? entry_of(*before, &buffer, budget).value : put.value;
  Version* const version =
      add_version(key, {put.key, value, put.create_revision, revision, put.version, put.lease}, place);
  add_to_history(version);
  move_to_lease(*version);
  return *version;
}

bool Keyspace::delete_some(Span deletion, int64_t revision, Partial& at, Budget& budget) {
  const auto remove = [&](const Version& last) {
    Version* const version = add_version(last.key, {.key = last.key->name(), .mod_revision = revision}, at.place);
    add_to_history(version);
    move_to_lease(*version);
    budget.spend((last.lease() == 0 ? cost::kUpdate / 2 : 2 * cost::kUpdate) + last.key->size / 2);
    return false;
  };
  size_t looked_at = 0;
  while (!any_of(deletion, {}, &at.next_key, budget, &looked_at, remove).has_value()) {
    if (!CONCLAVE_PLANT(deletion_ignores_budget)) return false;
  }
  at.next_key.clear();
  return true;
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

bool Keyspace::apply_some(const LeaseEndFact& fact, Budget& budget) {
  const auto lease = leases_.find(fact.lease);
  CONCLAVE_ASSERT(lease != leases_.end());
  Index& keys = lease->second.keys;
  CONCLAVE_ASSERT(fact.revision == revision_ + (keys.empty() ? 0 : 1));
  for (; !keys.empty(); keys.erase(keys.begin()), budget.spend(cost::kUpdate)) {
    if (budget.is_spent()) return false;
    Key* const key = *keys.begin();
    add_to_history(add_version(key, {.key = key->name(), .mod_revision = fact.revision}, 0));
    budget.spend(key->size / 2);
  }
  tell_lease_walks(fact.lease, lease->second.ttl_seconds);
  leases_digest_ -= digest_of(fact.lease, lease->second.ttl_seconds);
  leases_.erase(lease);
  remove_checkpoint(fact.lease);
  revision_ = fact.revision;
  return true;
}

void Keyspace::tell_lease_walks(int64_t lease, int64_t ttl_seconds) {
  for (const auto& walk : lease_walks_) {
    const auto former = walk.lock();
    if (former == nullptr || lease <= former->listed) continue;
    const auto [known, is_new] = former->ttls.try_emplace(lease, ttl_seconds);
    if (!is_new && known->second == 0) former->ttls.erase(known);  // it has come and gone
  }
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
  checkpoints_.clear();  // a backup lacks the renewals that came after it
  checkpoints_digest_ = 0;
}

void Keyspace::apply_one(const CheckpointFact& fact, Verdict* verdict) {
  for (const auto& [id, seconds_left] : fact.checkpoints) {
    const auto lease = leases_.find(id);
    CONCLAVE_ASSERT(lease != leases_.end());
    verdict->ttl_seconds = lease->second.ttl_seconds;
    remove_checkpoint(id);
    if (seconds_left == 0) continue;
    checkpoints_[id] = seconds_left;
    checkpoints_digest_ += digest_of(id, -seconds_left);
  }
}

void Keyspace::remove_checkpoint(int64_t lease) {
  if (const auto removed = checkpoints_.extract(lease)) checkpoints_digest_ -= digest_of(lease, -removed.mapped());
}

// --- versions

Key* Keyspace::key_named(BytesView name) {
  if (Key* const known = names_.find(name)) return known;
  bytes_ += key_bytes(name.size());
  Key* const key = make_key(name);
  keys_.insert(keys_.end(), key);  // The hint is right while a snapshot is loaded.
  names_.insert(key);
  census_.entered(key, end_of_changes());
  return key;
}

Version* Keyspace::add_version(Version* version) {
  Key* const key = version->key;
  const Version* const before = existing(key->newest);
  if (before != nullptr) {
    live_digest_ -= before->put().digest;
    --live_count_;
  }
  key->newest = version;
  census_.written(*key->newest);
  page_marks_.on_written(key->newest->mod_revision);
  bytes_ += version_bytes(*key->newest);
  if (!key->newest->is_deletion()) {
    live_digest_ += key->newest->put().digest;
    ++live_count_;
  }
  return key->newest;
}

void Keyspace::add_to_history(Version* version) {
  if (end_of_changes() % kChangesPerSample == 0) deleted_before_.push_back(deleted_);
  census_.logged(*version, end_of_changes());
  history_.push_back({version, totals_});
  bytes_ += kHistoryEntryBytes;
  const Version* const replaced = existing(version->previous);
  totals_.digest += history_digest(version->digest(), replaced == nullptr ? 0 : replaced->put().digest);
  uint64_t bytes = kHistoryEntryBytes + (replaced == nullptr ? 0 : version_bytes(*replaced));
  if (version->is_deletion()) {
    bytes += version_bytes(*version) + key_bytes(version->key->size);
    deleted_ += bytes;
  }
  totals_.bytes += bytes;
}

void Keyspace::move_to_lease(const Version& version) {
  const int64_t former = version.previous == nullptr ? 0 : version.previous->lease();
  if (former == version.lease()) return;
  if (former != 0 && (version.is_deletion() || !CONCLAVE_PLANT(key_stays_with_lease))) {
    leases_.at(former).keys.erase(version.key);
  }
  if (version.lease() != 0) leases_.at(version.lease()).keys.insert(version.key);
}

const Version* Keyspace::find(BytesView key, Moment moment) const {
  const Key* const found = names_.find(key);
  return found == nullptr ? nullptr : found->at(moment);
}

Entry Keyspace::entry_of(const Version& version, Bytes* buffer, Budget& budget, Need need) const {
  Entry entry = version.fields();
  if (!version.is_packed()) {
    entry.value = version.stored();
  } else if (need == Need::size) {
    if (buffer->size() < version.value_size()) buffer->resize(version.value_size());
    entry.value = BytesView(*buffer).substr(0, version.value_size());
  } else {
    const auto value =
        need == Need::value ? values_.read(version, buffer, budget) : values_.read_cached(version, buffer, budget);
    CONCLAVE_ASSERT(value.has_value());
    entry.value = *value;
  }
  return entry;
}

KeyValue Keyspace::copy_of(const Version& version, Budget& budget, Need need) const {
  KeyValue kv = version.fields().copy();
  const BytesView value = entry_of(version, &kv.value, budget, need).value;
  if (!version.is_packed()) kv.value = value;
  return kv;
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

// The version itself stays as a part of the base, unless it is a deletion; all that it has replaced goes.
size_t Keyspace::sweep(size_t versions) {
  const uint64_t wanted = versions, bytes_before = bytes_;
  for (; versions > 0 && !garbage_.empty(); --versions) {
    Budget one(1);
    garbage_.free_some(one);
  }
  for (; versions > 0 && can_sweep_history(); --versions, ++swept_) {
    Version* const version = history_.front().version;
    if (version->is_deletion()) deleted_and_swept_ += totals_at(swept_ + 1).bytes - totals_at(swept_).bytes;
    history_.pop_front();
    if (unwritten_) unwritten_->on_swept(swept_, *version);
    if (swept_ % kChangesPerSample == 0) deleted_before_.pop_front();
    bytes_ -= kHistoryEntryBytes;
    free_from(std::exchange(version->previous, nullptr));
    if (Key* const key = version->key; version->is_deletion() && key->newest == version) {
      keys_.erase(key);
      names_.erase(key);
      census_.left(*key);
      free_from(std::exchange(key->newest, nullptr));
      bytes_ -= key_bytes(key->size);
      free_key(key);
    }
  }
  const size_t per_version = (unwritten_ ? 3 : 1) * cost::kUpdate;  // A snapshot indexes the versions that it retains.
  return (wanted - versions) * per_version + (bytes_before - bytes_) / 4;
}

void Keyspace::free_from(Version* version) {
  while (version != nullptr) {
    bytes_ -= version_bytes(*version);
    Version* const dropped = std::exchange(version, version->previous);
    values_.forget(*dropped);
    if (!unwritten_ || !unwritten_->retain(swept_, dropped)) free_version(dropped);
  }
}

// Readers and the history point to versions, so only keys that neither of them has can move. Values always can.
bool Keyspace::defragment(Bytes* next, Budget& budget) {
  const int64_t in_history = history_.empty() ? INT64_MAX : history_.front().version->mod_revision;
  for (auto place = keys_.lower_bound(BytesView(*next)); place != keys_.end(); ++place, budget.spend(cost::kItem)) {
    Key* const key = *place;
    if (budget.is_spent()) return *next = key->name(), false;
    Version* const version = key->newest;
    if (version->is_packable()) {
      values_.move_value(*version);
      budget.spend(cost::kItem + version->stored().size());
    }
    if (!pins_->empty() || version->previous != nullptr || version->mod_revision >= in_history) continue;
    if (unwritten_ && unwritten_->refers_to(*version)) continue;
    budget.spend(cost::kUpdate + key->size + version->allocated_bytes());
    Key* const moved = make_key(key->name());
    *moved = *key;
    moved->newest = values_.move_version(std::exchange(key->newest, nullptr));
    moved->newest->key = moved;
    names_.replace(key, moved);
    if (const int64_t lease = moved->newest->lease(); lease != 0) replace_in(leases_.at(lease).keys.find(key), moved);
    replace_in(place, moved);
    free_key(key);
  }
  return true;
}

// --- figures

uint64_t Keyspace::digest_of(int64_t lease, int64_t ttl_seconds) {
  return digest_of_words({static_cast<uint64_t>(lease), static_cast<uint64_t>(ttl_seconds)});
}

uint64_t Keyspace::digest() const {
  const Sums sums = partial_ ? partial_->sums : Sums{live_digest_, totals_.digest};
  return digest_with(sums.live, sums.history - totals_at(first_kept_).digest);
}

uint64_t Keyspace::digest_with(uint64_t of_live_keys, uint64_t of_history) const {
  if (!open_) return 0;
  uint64_t urls = 0;
  for (const auto& [member, url] : urls_) urls += xxh3_64(url, member);
  const int64_t compacted = CONCLAVE_PLANT(snapshot_forgets_mark) ? 0 : compacted_;
  return digest_of_words({static_cast<uint64_t>(revision_), static_cast<uint64_t>(compacted), of_live_keys, of_history,
                          leases_digest_ + checkpoints_digest_, users_.digest(), urls});
}

}  // namespace conclave::keys
