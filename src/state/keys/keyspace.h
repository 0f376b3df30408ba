// The keyspace of the etcd v3 API: keys with their versions, leases, users. apply() runs on every replica. Loop thread
// only; no clock, no I/O.
//
// It is the state right before the compacted revision (the base), and every change from that revision on (the history).
// A compaction only moves that mark; sweep() frees what fell behind it, a little at a time.
//
// Invariants:
//   Y1  The history is in the order of revisions and, within one, of its writes. It has no gap from the mark on.
//   Y2  A lease lists exactly the keys whose newest version names it.
//   Y3  The digest depends on base, history, leases, users and members, and not on how far the sweep has come.
//   Y4  A large fact is applied in slices. Until the last one, its versions lie beyond revision(), so that a reader
//       at that revision sees the state before it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "base/work/budget.h"
#include "base/work/discarded.h"
#include "state/keys/census.h"
#include "state/keys/fact.h"
#include "state/keys/packing/values.h"
#include "state/keys/pin.h"
#include "state/keys/sizes.h"
#include "state/keys/store/name_index.h"
#include "state/keys/store/page_marks.h"
#include "state/keys/store/unwritten.h"
#include "state/keys/users.h"
#include "state/keys/version.h"

namespace conclave::keys {

// What a reader needs of a compressed value.
enum class Need : uint8_t {
  value,
  cached_value,  // It was asked for by its key, as hot values are. Lists would only flush the cache.
  size,          // Other bytes of the same size will do.
};

class Keyspace {
 public:
  struct Lease {
    int64_t ttl_seconds = 0;
    Index keys;
  };

  Keyspace() = default;
  ~Keyspace();
  Keyspace(const Keyspace&) = delete;
  Keyspace& operator=(const Keyspace&) = delete;

  // REQUIRES: a Planner has made it for this state.
  Verdict apply(const Fact& fact);
  // Applies a slice of it. Nothing: the same fact must be given again, before any other (Y4).
  std::optional<Verdict> apply(const Fact& fact, Budget& budget);
  // No snapshot may begin meanwhile.
  bool is_applying() const { return partial_.has_value(); }
  // Frees up to so many compacted versions, except those that a pin still needs. A running snapshot takes over those
  // that it has yet to write. Returns an estimate of the work.
  size_t sweep(size_t versions);
  bool can_sweep() const { return can_sweep_history() || !garbage_.empty(); }
  // As it was before the first fact. REQUIRES: no snapshot is being taken.
  void clear();
  void clear(Discarded& discarded);
  // Moves keys to new allocations, from the key `*next` on. Returns true after the last one.
  bool defragment(Bytes* next, Budget& budget);

  // Until then it is in no snapshot and no digest, so that former releases can read those.
  bool is_open() const { return open_; }
  int64_t revision() const { return revision_; }
  // Revisions from this one on can be read and watched. -1: never compacted; revision() + 1: just imported.
  int64_t compacted() const { return compacted_; }

  // Calls `visit(const Version&)` for the keys that exist at that moment, in order, until it returns false. Returns how
  // many versions it has looked at. REQUIRES: the moment is not before the base.
  template <class Visit>
  size_t for_each(Span span, Moment moment, Visit visit) const {
    size_t looked_at = 0;
    Bytes next;
    Budget all = Budget::unlimited();
    any_of(span, moment, &next, all, &looked_at, [&](const Version& version) { return !visit(version); });
    return looked_at;
  }
  // Returns whether `test(const Version&)` holds for a key at that moment, from the key `*next` on if that is set.
  // Nothing: the budget is spent, and `*next` is where to continue.
  template <class Test>
  std::optional<bool> any_of(Span span, Moment moment, Bytes* next, Budget& budget, size_t* looked_at,
                             Test test) const {
    const auto passes = [&](const Key& key) {
      const size_t before = (*looked_at)++;
      const Version* const version = key.newest->at(moment, looked_at);
      budget.spend((*looked_at - before) * 2 * cost::kStep + key.size / 8);
      return version != nullptr && test(*version);
    };
    if (span.is_one_key()) {
      const Key* const key = names_.find(span.key);
      return key != nullptr && passes(*key);
    }
    auto key = keys_.lower_bound(next->empty() ? span.key : BytesView(*next));
    for (bool is_first = true; key != keys_.end() && !span.ends_before((*key)->name()); ++key, is_first = false) {
      if (!is_first && budget.is_spent()) return *next = (*key)->name(), std::nullopt;
      if (passes(**key)) return true;
    }
    return false;
  }
  // Of the keys that exist now, in about the time of a search. Adds what it has looked at to `*looked_at`.
  Census::Counts count(Span span, size_t* looked_at) const { return census_.count(span, looked_at); }
  // At how many keys for_each would look.
  size_t extent(Span span) const {
    size_t looked_at = 0;
    return span.is_one_key() ? 1 : census_.count(span, &looked_at).indexed;
  }
  // As NameIndex::prefetch().
  void prefetch(BytesView key) const { names_.prefetch(key); }
  // Null: there is no such key. Versions are valid until the next sweep.
  const Version* find(BytesView key, Moment moment = {}) const;
  // Likewise, but it may be a deletion, or part of a fact that is being applied.
  const Version* newest_version(BytesView key) const {
    const Key* const found = names_.find(key);
    return found == nullptr ? nullptr : found->newest;
  }

  // Returns the version with its value, which is valid until the keyspace or `*buffer` changes. The budget pays for
  // decompression. If that fails, the memory is damaged, and the process stops instead of returning other bytes.
  Entry entry_of(const Version& version, Bytes* buffer, Budget& budget, Need need = Need::value) const;
  KeyValue copy_of(const Version& version, Budget& budget, Need need = Need::value) const;
  KeyValue copy_of(const Version& version) const {
    Budget all = Budget::unlimited();
    return copy_of(version, all);
  }
  const Values& values() const { return values_; }

  // --- the history, by positions that stay until the keyspace is cleared. What an apply has compacted can be read
  // until the next sweep.
  uint64_t first_change_of(int64_t revision) const;  // or of a later one
  uint64_t first_change_after(Moment moment) const;
  uint64_t end_of_changes() const { return swept_ + history_.size(); }
  // Likewise, without the changes of a fact that is being applied.
  uint64_t end_of_revisions() const { return partial_ ? partial_->first_change : end_of_changes(); }
  const Version& change(uint64_t position) const { return *history_[position - swept_].version; }
  // REQUIRES: the position has not been swept.
  Pin pin(uint64_t position) const { return {pins_, position}; }
  // The memory of compacted versions that cannot be freed because of this pin.
  uint64_t bytes_held_by(const Pin& pin) const { return compacted_bytes_from(pin.position()); }
  // The memory of compacted versions that the running snapshot has yet to write. It is not part of memory_bytes().
  uint64_t bytes_held_by_snapshot() const { return unwritten_ ? unwritten_->retained_bytes() : 0; }
  // The lowest revision at which a compaction leaves at most so much history, or revision(). For Measure::packed, it
  // is an estimate.
  int64_t compaction_for(uint64_t history_bytes, Measure measure) const;
  size_t history_length() const { return end_of_changes() - first_kept_; }

  const absl::btree_map<int64_t, Lease>& leases() const { return leases_; }
  // The seconds that leases had left at their last checkpoint, by ID. A renewal removes the checkpoint.
  const absl::btree_map<int64_t, int64_t>& checkpoints() const { return checkpoints_; }
  const Users& users() const { return users_; }
  // Where clients reach the members, by replica; also those that have left.
  const std::map<uint8_t, std::string>& urls() const { return urls_; }

  uint64_t digest() const;
  uint64_t key_count() const { return live_count_; }
  size_t index_size() const { return keys_.size(); }  // with deleted keys that are still in the history
  Sizes sizes(Measure measure) const;
  // The same as the `total` of each measure.
  uint64_t plain_bytes() const {
    return bytes_ + reserved_bytes() + leases_.size() * kLeaseBytes + checkpoints_.size() * kCheckpointBytes +
           users_.memory_bytes();
  }
  uint64_t memory_bytes() const {
    return plain_bytes() + values_.dictionaries().memory_bytes() -
           static_cast<uint64_t>(values_.figures().saved.total());
  }
  // The same without the memory that the sweep and the packer have yet to look at, so that replicas can compare it.
  uint64_t settled_bytes() const;
  // The part of the memory that is set aside for deletions.
  uint64_t reserved_bytes() const { return live_count_ * kDeletionBytes; }

 private:
  friend class Cursor;
  friend class LeaseWalk;
  friend class Loader;
  friend class Packer;
  friend class Range;
  friend class Scan;
  friend class Scrub;
  friend class StretchWalk;
  friend class VersionWalk;

  // Sums over the history, so that a compaction needs only a search.
  struct Totals {
    uint64_t digest = 0;  // of each version, and of the one that it replaced
    uint64_t bytes = 0;
  };
  struct Change {
    Version* version;
    Totals before;
  };
  // The leases that have changed ahead of a LeaseWalk.
  struct FormerLeases {
    std::optional<int64_t> listed;           // the last ID
    absl::btree_map<int64_t, int64_t> ttls;  // by ID; 0: it did not exist
  };

  // The parts of the digest that a fact in slices changes.
  struct Sums {
    uint64_t live, history;
  };
  // How far a fact has been applied.
  struct Partial {
    uint64_t first_change;
    Sums sums;  // before it
    uint32_t place = 0;
    Bytes next_key = {};  // of the deletion at that place
  };
  static constexpr uint64_t kChangesPerSample = 256;

  // These three return true when they are complete.
  bool apply_some(const ChangeFact& fact, Partial& at, Budget& budget);
  bool apply_some(const LeaseEndFact& fact, Budget& budget);
  bool delete_some(Span deletion, int64_t revision, Partial& at, Budget& budget);
  void apply_one(const CompactRequest& fact, Verdict* verdict);
  void apply_one(const GrantRequest& fact, Verdict* verdict);
  void apply_one(const AnnounceRequest& fact, Verdict* verdict);
  void apply_one(const ImportRequest& fact, Verdict* verdict);
  void apply_one(const RestoreRequest& fact, Verdict* verdict);
  void apply_one(const CheckpointFact& fact, Verdict* verdict);
  void remove_checkpoint(int64_t lease);
  const Version& write(const PutFact& put, int64_t revision, uint32_t place, Budget& budget);
  // Made without a version if it is not there.
  Key* key_named(BytesView name);
  // Makes it the newest version of its key. Leases are the caller's business.
  Version* add_version(Key* key, const Entry& entry, uint32_t place) {
    return add_version(values_.make_version(key, entry, place));
  }
  Version* add_version(Version* version);
  void add_to_history(Version* version);
  // Y2, after `version` was added.
  void move_to_lease(const Version& version);
  void free_from(Version* version);
  void compact(int64_t revision);
  Totals totals_at(uint64_t position) const {
    return position == end_of_changes() ? totals_ : history_[position - swept_].before;
  }
  bool can_sweep_history() const { return swept_ < first_kept_ && (pins_->empty() || swept_ < *pins_->begin()); }
  uint64_t compacted_bytes_from(uint64_t position) const;
  // The position before which about this share of the history's memory lies. REQUIRES: there is a history.
  uint64_t position_after_share(double share) const;
  // About how much of the history belongs to deleted keys, and was in use before they were deleted.
  uint64_t deleted_bytes() const;
  // The memory of some history, at the average compression of all changes that the sweep has not freed.
  uint64_t packed_bytes_of(uint64_t plain_history_bytes) const;
  // `ttl_seconds` is 0 if the lease is new.
  void tell_lease_walks(int64_t lease, int64_t ttl_seconds);
  static uint64_t digest_of(int64_t lease, int64_t ttl_seconds);
  uint64_t digest_with(uint64_t of_live_keys, uint64_t of_history) const;

  bool open_ = false;
  int64_t revision_ = 1;
  int64_t compacted_ = -1;
  Users users_;
  Values values_{users_};
  Index keys_;
  NameIndex names_;
  Census census_{keys_};
  mutable PageMarks page_marks_;  // It is a cache, which reads fill.
  std::deque<Change> history_;
  uint64_t swept_ = 0;       // the position of history_.front()
  uint64_t first_kept_ = 0;  // the position of the compacted revision
  Totals totals_;
  // The bytes of deleted keys that have entered the history: in all, and before every kChangesPerSample-th position
  // from swept_ on.
  uint64_t deleted_ = 0;
  std::deque<uint64_t> deleted_before_;
  uint64_t deleted_and_swept_ = 0;
  std::optional<Partial> partial_;
  absl::btree_map<int64_t, Lease> leases_;
  absl::btree_map<int64_t, int64_t> checkpoints_;
  std::map<uint8_t, std::string> urls_;

  uint64_t live_digest_ = 0;  // the sum over the keys that exist
  uint64_t live_count_ = 0;
  uint64_t leases_digest_ = 0;
  uint64_t checkpoints_digest_ = 0;
  uint64_t bytes_ = 0;
  uint32_t imports_ = 0;  // facts applied by this process

  // Readers that span several turns of the loop.
  std::optional<Unwritten> unwritten_;  // while a snapshot runs
  Discarded garbage_;                   // what snapshots still held when they ended
  std::shared_ptr<Pin::Positions> pins_ = std::make_shared<Pin::Positions>();
  mutable std::vector<std::weak_ptr<FormerLeases>> lease_walks_;
};

}  // namespace conclave::keys
