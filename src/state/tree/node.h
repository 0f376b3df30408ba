// One node of the tree, compact, since a cell may have millions of nodes. A leaf with little data is a single
// allocation:
//
//     Node, 72 bytes | name | room: the data, or the address of a block that holds it
//
// Rare fields are in the Extension. Only Tree creates and frees nodes, and they never move.
#pragma once

#include <cstdint>
#include <cstring>
#include <memory>
#include <string_view>

#include "absl/container/btree_set.h"
#include "absl/types/compare.h"
#include "base/bytes.h"
#include "base/ids.h"
#include "state/tree/descendants.h"

namespace conclave::state {

// What a node is and how long it lives. The numbers are those of a transaction's NodeKind.
enum class Lifetime : uint8_t {
  persistent = 0,
  ephemeral = 1,
  container = 2,
  ttl = 3,
  file = 4,
  directory = 5,
  open_file = 6,
  open_directory = 7,
};

struct Node;

// Three-way, so that a search ends at the first equal name.
struct ByName {
  using is_transparent = void;
  inline absl::weak_ordering operator()(const Node* a, const Node* b) const;
  inline absl::weak_ordering operator()(const Node* a, std::string_view b) const;
  inline absl::weak_ordering operator()(std::string_view a, const Node* b) const;
  static absl::weak_ordering compare(std::string_view a, std::string_view b) {
    const int order = a.compare(b);
    return order < 0   ? absl::weak_ordering::less
           : order > 0 ? absl::weak_ordering::greater
                       : absl::weak_ordering::equivalent;
  }
};
// Sorted by name; equal on every replica, whatever the order of insertion.
using Children = absl::btree_set<Node*, ByName>;

// Additional fields of nodes that ever had a child, and of ephemeral and TTL nodes.
struct Extension {
  Children children;
  Zxid pzxid;           // of the last create or delete of a child; at first the node's own czxid
  int64_t creates = 0;  // children ever created here: the next sequence number
  int64_t owner = 0;    // ephemeral: the session; ttl: its milliseconds
  Descendants below = {};
};

struct Node {
  Node* parent = nullptr;
  std::unique_ptr<Extension> extension;  // null: no child ever, no owner
  Zxid czxid, mzxid;
  int64_t ctime_ms = 0;
  int64_t mtime_ms = 0;
  int32_t version = 0;
  int32_t aversion = 0;
  uint32_t acl = 0;  // id in the table of ACLs, which the owner of the tree keeps
  uint32_t data_size = 0;
  // Tells snapshots whether they have emitted this node, and whether it changed since (state/service/change_set.h).
  uint32_t snapshot_mark : 27 = 0;
  uint32_t scrub_mark : 1 = 0;  // tells a scrub whether its pass has visited this node
  uint32_t null_bit : 1 = 0;
  uint32_t lifetime_bits : 3 = 0;
  uint16_t name_size = 0;
  uint16_t room_size = 0;  // at least that of an address

  Lifetime lifetime() const { return static_cast<Lifetime>(lifetime_bits); }
  void set_lifetime(Lifetime lifetime) { lifetime_bits = static_cast<uint32_t>(lifetime) & 7; }
  std::string_view name() const { return {reinterpret_cast<const char*>(this + 1), name_size}; }
  BytesView data() const { return {data_is_in_room() ? room() : block(), data_size}; }
  // No data, as opposed to data of length 0: ZooKeeper's clients can write and read both. Then data() is empty.
  bool data_is_null() const { return null_bit != 0; }

  // Makes the extension if there is none. REQUIRES: czxid is set.
  Extension& extend() {
    if (!extension) extension = std::make_unique<Extension>(Extension{.children = {}, .pzxid = czxid});
    return *extension;
  }
  Zxid pzxid() const { return extension ? extension->pzxid : czxid; }
  int64_t creates() const { return extension ? extension->creates : 0; }
  int64_t owner() const { return extension ? extension->owner : 0; }
  size_t child_count() const { return extension ? extension->children.size() : 0; }
  // What a client sees: creates and deletes of children together (ZooKeeper: 2 x creates - children, in 32 bits).
  int32_t cversion() const { return shown_cversion(creates(), child_count()); }
  static int32_t shown_cversion(int64_t creates, size_t child_count) {
    return static_cast<int32_t>(static_cast<uint32_t>(2 * static_cast<uint64_t>(creates) - child_count));
  }

  // Where the data is; for Tree.
  bool data_is_in_room() const { return data_size <= room_size; }
  char* room() { return reinterpret_cast<char*>(this + 1) + name_size; }
  const char* room() const { return reinterpret_cast<const char*>(this + 1) + name_size; }
  char* block() const {  // REQUIRES: !data_is_in_room()
    char* address;
    std::memcpy(&address, room(), sizeof(address));  // wherever the name ends: not aligned
    return address;
  }
  void set_block(char* address) { std::memcpy(room(), &address, sizeof(address)); }
  // Right before the data in a block: their hash, as node_digest.cc has it; 0: not known. To hash them again when they
  // are replaced would read memory that nobody has touched for long.
  static constexpr size_t kHashBytes = sizeof(uint64_t);
  uint64_t known_hash() const {  // REQUIRES: !data_is_in_room()
    uint64_t hash;
    std::memcpy(&hash, block() - kHashBytes, sizeof(hash));
    return hash;
  }
  void know_hash(uint64_t hash) const { std::memcpy(block() - kHashBytes, &hash, sizeof(hash)); }
};
static_assert(sizeof(Node) == 72);

inline absl::weak_ordering ByName::operator()(const Node* a, const Node* b) const {
  return compare(a->name(), b->name());
}
inline absl::weak_ordering ByName::operator()(const Node* a, std::string_view b) const {
  return compare(a->name(), b);
}
inline absl::weak_ordering ByName::operator()(std::string_view a, const Node* b) const {
  return compare(a, b->name());
}

}  // namespace conclave::state
