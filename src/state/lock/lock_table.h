// The locks of a cell: by path, and by the sessions that hold or have lost them. Changed only by facts. Loop thread
// only; no clock.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "base/work/discarded.h"
#include "state/lock/lock.h"

namespace conclave::state {

// Covers the path and all of the lock.
uint64_t lock_digest(std::string_view path, const Lock& lock);

// A place at the lock of a node.
struct LockClaim {
  std::string path;
  LockHolder holder;
  friend auto operator<=>(const LockClaim&, const LockClaim&) = default;
};

class LockTable {
 public:
  using Map = absl::btree_map<std::string, Lock, std::less<>>;

  // Null: the node was never locked.
  const Lock* find(std::string_view path) const;

  // Facts, as those of Lock.
  void acquire(std::string_view path, LockHolder holder, LockMode mode, int64_t delay_ms, Zxid zxid);
  void release(std::string_view path, LockHolder holder);
  void lose(std::string_view path, LockHolder holder);
  // The node is deleted, its lock with it.
  void forget(std::string_view path);
  // From a snapshot. REQUIRES: there is none for the path.
  void restore(std::string_view path, Lock lock);
  void clear(Discarded& discarded);

  // What the session holds, by path and handle.
  std::vector<LockClaim> held_by(SessionId session) const;
  std::optional<std::string_view> held_after(SessionId session, std::string_view after) const;
  size_t path_bytes_held_by(SessionId session) const;
  // Up to `count` lost holders after `after`, by session, path and handle: a new master restarts the delay of each.
  std::vector<LockClaim> lost(const LockClaim& after = {}, size_t count = SIZE_MAX) const;

  const Map& all() const { return locks_; }
  size_t size() const { return locks_.size(); }
  // About: the entry of each node that was ever locked, with one holder.
  uint64_t memory_bytes() const { return memory_bytes_; }
  static constexpr uint64_t memory_bytes_of(std::string_view path) { return 256 + 2 * path.size(); }
  // Sum, wrapping, of lock_digest over all.
  uint64_t digest() const { return digest_; }

 private:
  struct Claims {
    absl::btree_set<std::pair<std::string, uint64_t>> places;  // path and handle
    size_t path_bytes = 0;
  };
  using BySession = absl::btree_map<SessionId, Claims>;

  template <class Change>
  void change(std::string_view path, Lock& lock, Change how);
  static void add(BySession& sessions, std::string_view path, LockHolder holder);
  static void remove(BySession& sessions, std::string_view path, LockHolder holder);

  Map locks_;
  BySession held_;
  BySession lost_;
  uint64_t digest_ = 0;
  uint64_t memory_bytes_ = 0;
};

}  // namespace conclave::state
