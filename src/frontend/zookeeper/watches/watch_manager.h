// The watches of one replica's connections: which watchers to notify when a node changes (ZK-07). It has paths and
// watchers, not connections: a watcher is a number. Loop thread only; no clock, no I/O.
//
// There are two kinds of watches, as in ZooKeeper's two watch tables: *data* (the node's creation, deletion, data) and
// *children* (its deletion, its children). A watch is one-shot, persistent (stays, both kinds) or persistent-recursive
// (stays, sees the whole subtree, but no children_changed).
//
// Invariants:
//   W1  A watcher is notified at most once per event, however many of its watches match.
//   W2  A one-shot watch is removed when it has matched, whether or not the watcher was allowed to see the event.
//   W3  An event on an unwatched path costs one lookup, plus one per ancestor whose length equals that of a recursively
//       watched path, and no allocation. So deep paths are cheap unless there are recursive watches.
//   W4  Watchers are notified in ascending order of their numbers: nothing depends on hashing.
//   W5  All tables are B-trees: none is ever rehashed, and a walk over one can be resumed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "env/memory.h"

namespace conclave::tenants {
struct Tenant;
}

namespace conclave::frontend::zookeeper {

// Number of a connection, never given twice by one server. 0 is never given.
using WatcherId = uint64_t;

enum class WatchTable : uint8_t { data, children };
enum class PersistentMode : uint8_t { persistent, recursive };
// The kinds of checkWatches and removeWatches. Data and children include every mode, as in ZooKeeper 3.8; in 3.9
// they mean the one-shot watches.
enum class WatchScope : uint8_t { data, children, data_once, children_once, persistent, recursive, any };
enum class WatchEvent : uint8_t { created, deleted, data_changed, children_changed };

struct WatchLimits {
  size_t watches_per_watcher_max = 10'000'000;
  size_t bytes_max = size_t{4} << 30;  // of memory, all watches together
};
enum class WatchLimit : uint8_t { watches_per_watcher, bytes, memory, tenant };

class WatchManager {
 public:
  // `memory` may be null, and outlives *this.
  explicit WatchManager(WatchLimits limits, env::Reservation* memory = nullptr) : limits_(limits), memory_(memory) {}

  // Adds a watch; adding one that is there changes nothing. False: a limit was reached and nothing was added.
  // It counts for `tenant` while it lasts; that may be null, and outlives *this.
  [[nodiscard]] bool add(WatcherId watcher, std::string_view path, WatchTable table, tenants::Tenant* tenant = nullptr);
  [[nodiscard]] bool add_persistent(WatcherId watcher, std::string_view path, PersistentMode mode,
                                    tenants::Tenant* tenant = nullptr);
  // The one that was reached last.
  WatchLimit limit_met() const { return limit_met_; }

  bool contains(WatcherId watcher, std::string_view path, WatchScope scope) const;
  // Removes the watches of every mode on exactly this path; false if there was none.
  bool remove(WatcherId watcher, std::string_view path, WatchScope scope);
  // Removes up to `most` watches of the watcher, and returns how many.
  size_t remove_all(WatcherId watcher, size_t most = SIZE_MAX);

  // Returns the first `most` watchers from `first` to `last` that are to be told of an event, ascending. The result is
  // valid until the next call of matching() or fire().
  const std::vector<WatcherId>& matching(WatchEvent event, std::string_view path, WatcherId first, WatcherId last,
                                         size_t most);
  // Removes the watcher's one-shot watches that the event fires.
  void spend(WatcherId watcher, WatchEvent event, std::string_view path);
  // Does both for all watchers.
  const std::vector<WatcherId>& fire(WatchEvent event, std::string_view path);

  // --- figures and listings (four-letter words wchs, wchp, wchc)
  size_t watch_count() const { return watch_count_; }  // (watcher, path) pairs
  size_t path_count() const { return paths_.size(); }
  size_t watcher_count() const { return watchers_.size(); }
  size_t bytes() const { return bytes_; }  // of memory, about
  size_t watch_count(WatcherId watcher) const;
  size_t watchers_of(std::string_view path) const;  // but for recursive ones above it
  // A position in a listing. The default one is before the first watch.
  struct Watch {
    std::string path;
    WatcherId watcher = 0;
  };
  // Both move to the next watch, and return false if there is none.
  bool next_by_path(Watch* at) const;
  bool next_by_watcher(Watch* at) const;

 private:
  // How one watcher watches one path: any mixture. A persistent watch sits in both tables, and removeWatches may take
  // it out of one of them.
  enum Bits : uint32_t {
    kDataOnce = 1,
    kChildrenOnce = 2,
    kPersistentData = 4,
    kPersistentChildren = 8,
    kRecursiveData = 16,
    kRecursiveChildren = 32,
  };
  static constexpr uint32_t kRecursive = kRecursiveData | kRecursiveChildren;
  struct Entry {
    uint32_t bits;
    uint32_t tenant;  // its number; 0: none
  };
  struct Node {
    std::string path;
    absl::btree_map<WatcherId, Entry> entries;
  };
  struct ByPath {
    using is_transparent = void;
    static std::string_view of(std::string_view path) { return path; }
    static std::string_view of(const Node* node) { return node->path; }
    static std::string_view of(const std::unique_ptr<Node>& node) { return node->path; }
    bool operator()(const auto& a, const auto& b) const { return of(a) < of(b); }
  };
  using Nodes = absl::btree_set<Node*, ByPath>;

  // The bits that an event fires.
  struct Fired {
    uint32_t once;   // at its path, and removes
    uint32_t here;   // at its path
    uint32_t above;  // at its path and above
  };

  static Fired fired_by(WatchEvent event);
  static uint32_t bits_of(WatchScope scope);
  Node* find(std::string_view path) const;
  bool add_bits(WatcherId watcher, std::string_view path, uint32_t bits, tenants::Tenant* tenant);
  uint32_t count_for(tenants::Tenant* tenant);
  void set_bytes(size_t bytes);
  // Removes the watcher's entry, and the node if that was its last one. `has_fired`: by an event.
  void erase(WatcherId watcher, Node* node, bool has_fired);
  // Drops `bits` from the entry; drops what becomes empty by that. True if any of the bits was set.
  bool drop_bits(WatcherId watcher, std::string_view path, uint32_t bits);
  void recount_recursive(size_t path_size, uint32_t before, uint32_t after);

  WatchLimits limits_;
  env::Reservation* memory_;
  absl::btree_set<std::unique_ptr<Node>, ByPath> paths_;
  absl::btree_map<WatcherId, Nodes> watchers_;
  std::vector<WatcherId> fired_;
  std::vector<tenants::Tenant*> tenants_;  // by number: those that ever had a watch
  size_t watch_count_ = 0;
  size_t bytes_ = 0;
  std::map<size_t, size_t> recursive_lengths_;  // of paths, with how many entries that have a recursive bit
  WatchLimit limit_met_ = WatchLimit::bytes;
};

}  // namespace conclave::frontend::zookeeper
