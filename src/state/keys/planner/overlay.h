// The master's view of the keyspace: what is applied, and over it what it has proposed. Loop thread only.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "state/keys/course.h"
#include "state/keys/keyspace.h"

namespace conclave::keys {

class Overlay final : public View {
 public:
  // Nothing but the facts made with this overlay is applied to `keyspace` from now on.
  explicit Overlay(const Keyspace& keyspace)
      : keyspace_(keyspace), revision_(keyspace.revision()), compacted_(keyspace.compacted()) {}

  const Keyspace& keyspace() const override { return keyspace_; }
  int64_t revision() const override { return revision_; }
  int64_t compacted() const override { return compacted_; }
  std::optional<bool> any_of(Span span, Searches::Progress at, Test test) const override;
  // Valid until the next change. REQUIRES: the keyspace has not changed since begin().
  std::optional<Seen> find(BytesView key) const;
  // 0: there is no such lease.
  int64_t ttl_seconds(int64_t lease) const;
  bool has_pending_lease(int64_t lease) const { return leases_.contains(lease); }
  std::vector<int64_t> leases() const;
  // As any_of, for the keys of a lease.
  std::optional<bool> any_key_of(int64_t lease, Searches::Progress at, absl::FunctionRef<bool(BytesView)> test) const;
  // A range that has all of them, found at once; nothing: there are none.
  std::optional<std::pair<BytesView, BytesView>> bounds_of(int64_t lease) const;
  const Users& users() const { return users_ ? *users_ : keyspace_.users(); }

  // The changes that follow are of the fact with this number, which is higher than those before.
  void begin(uint64_t stamp) {
    stamp_ = stamp;
    found_.key.clear();
    deletions_ = deleted_bytes_ = 0;
  }
  void set_revision(int64_t revision) { revision_ = revision; }
  void set_compacted(int64_t revision) { compacted_ = revision; }
  // Version 0 deletes. With `keeps_value`, the key exists and keeps its value, which is not copied.
  void write(const Entry& entry, bool keeps_value = false);
  // Both take their work from the budget.
  void delete_keys(Span span, Budget& budget);
  void end_lease(int64_t lease, Budget& budget);
  void grant_lease(int64_t lease, int64_t ttl_seconds);
  void change_users(const UsersChange& change);
  // The facts up to this one are applied.
  void drop_through(uint64_t stamp);

 private:
  struct PendingKey {
    uint64_t stamp = 0;
    KeyValue kv;                    // without its key
    bool has_applied_value = true;  // instead of the one in `kv`
  };
  struct PendingLease {
    uint64_t stamp = 0;
    int64_t ttl_seconds = 0;
  };
  // Very many applied keys that a fact deletes, which would take long to enter one by one: a range, or those of a
  // lease.
  struct Purge {
    uint64_t stamp = 0;
    Bytes key, end;
    int64_t lease = 0;
  };
  using Keys = std::map<Bytes, PendingKey, std::less<>>;

  // Where a key is, or would be, among the pending keys, and its applied version if it is not pending.
  struct Found {
    Bytes key;  // empty if nothing is remembered
    Keys::const_iterator pending;
    bool is_pending = false;
    const Version* applied = nullptr;
  };

  // A request compares, reads and writes the same key, so the last search is remembered until anything changes.
  const Found& search(BytesView key) const;
  Seen seen_of(const Keys::value_type& pending) const;
  void add_purge(Purge purge);
  bool is_purged(const Version& applied) const;
  bool is_overridden(const Version& applied) const { return is_purged(applied) || keys_.contains(applied.key->name()); }
  // Whether the fact may still enter so many deletions one by one.
  bool are_few(size_t keys, const Budget& budget);
  // Appends an applied key that is to be deleted. Returns false if those so far are too long to copy.
  bool add_deletion(const Version& applied, std::vector<BytesView>* keys);
  void write_deletions(const std::vector<BytesView>& keys, Budget& budget);

  const Keyspace& keyspace_;
  int64_t revision_;
  int64_t compacted_;
  uint64_t stamp_ = 0;
  size_t deletions_ = 0;      // of that fact
  size_t deleted_bytes_ = 0;  // of their keys
  Keys keys_;
  mutable Found found_;
  std::set<std::pair<int64_t, BytesView>> leased_;  // those of keys_ that have a lease
  std::map<int64_t, PendingLease> leases_;
  std::deque<std::pair<uint64_t, Keys::iterator>> written_keys_;  // by stamp, once for each
  std::deque<std::pair<uint64_t, int64_t>> written_leases_;
  std::deque<Purge> purges_;
  SpanSet purged_spans_;  // of all of these
  std::set<int64_t> purged_leases_;
  std::optional<Users> users_;  // from the first change on
};

}  // namespace conclave::keys
