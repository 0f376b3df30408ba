// Stores each distinct ACL once; nodes have its id. Ids are local to a replica (they are reused), so digests use
// contents. Loop thread only.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "base/bytes.h"
#include "base/work/discarded.h"
#include "state/service/acl/acl_index.h"
#include "state/txn/acl.h"

namespace conclave::state {

class AclTable {
 public:
  // The id of `acl`, with one more use. Ids start at 1.
  uint32_t acquire(const Acl& acl);
  // As it was in a snapshot, under the same id, with one use: the snapshots after it may take over its nodes. False: a
  // higher id, or the contents, are there already. REQUIRES: 0 < id <= kIdMax.
  bool restore(uint32_t id, const Acl& acl);
  static constexpr uint32_t kIdMax = (1 << 28) - 1;
  bool holds(uint32_t id) const { return id < end_ && blocks_[id / kBlock] != nullptr && entry(id).uses > 0; }
  void add_use(uint32_t id) { ++entry(id).uses; }
  // One use less; the entry goes with the last one.
  void release(uint32_t id);

  const std::shared_ptr<const Acl>& get(uint32_t id) const { return entry(id).acl; }
  // Null: it is short, or it is not one that get() returns.
  const AclIndex* index_of(const Acl& acl) const;
  // The hash of the contents: the same on every replica.
  uint64_t hash(uint32_t id) const { return entry(id).hash; }
  static uint64_t hash_of(const Acl& acl);

  size_t size() const { return ids_.size(); }
  bool has(const Acl& acl) const { return ids_.contains(key_of(acl)); }
  // About: of all lists, and of one.
  uint64_t memory_bytes() const { return memory_bytes_; }
  static uint64_t memory_bytes_of(const Acl& acl);
  // The next id that is in use; 0: there is none.
  uint32_t after(uint32_t id) const;
  uint64_t uses(uint32_t id) const { return entry(id).uses; }
  // The list still has its hash.
  bool is_intact(uint32_t id) const;
  void clear(Discarded& discarded);

 private:
  struct Entry {
    std::shared_ptr<const Acl> acl;
    uint64_t hash = 0;
    uint64_t uses = 0;
  };
  // A block exists once one of its ids was in use: a snapshot may name any id.
  static constexpr uint32_t kBlock = 1024;
  using Block = std::array<Entry, kBlock>;
  struct IdRange {
    uint32_t first;
    uint32_t end;
  };
  Entry& entry(uint32_t id) { return (*blocks_[id / kBlock])[id % kBlock]; }
  const Entry& entry(uint32_t id) const { return (*blocks_[id / kBlock])[id % kBlock]; }
  static Bytes key_of(const Acl& acl);
  uint32_t look_up(const Acl& acl);
  uint32_t take_free_id();
  void add(uint32_t id, Bytes key, const Acl& acl);

  std::vector<std::unique_ptr<Block>> blocks_;
  uint32_t end_ = 1;           // of the ids that were used
  std::vector<IdRange> free_;  // of those before it
  absl::btree_map<Bytes, uint32_t> ids_;
  absl::btree_map<const Acl*, std::unique_ptr<const AclIndex>> indexes_;
  uint32_t last_ = 0;  // that was acquired, and is in use: the next one is mostly equal
  uint64_t memory_bytes_ = 0;
};

}  // namespace conclave::state
