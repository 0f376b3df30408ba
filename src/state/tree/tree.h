// The hierarchical name space: nodes by path, children sorted by name. It has no permissions, sessions, quotas, watches
// or times, only structure and counts. Loop thread only.
//
// Invariants:
//   T1  The root always exists; its name is empty and its path is "/" (ZooKeeper's alias "" finds it too).
//   T2  A node's parent pointer and its parent's set of children agree.
//   T3  node_count and data_bytes are those of the nodes reachable from the root.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/memory/value_blocks.h"
#include "base/work/discarded.h"
#include "state/tree/node.h"
#include "state/tree/recent_nodes.h"

namespace conclave::state {

class Tree {
 public:
  Tree();
  ~Tree();
  Tree(const Tree&) = delete;
  Tree& operator=(const Tree&) = delete;

  Node* root() const { return root_; }
  // Null when there is none. Walks the components; no allocation.
  Node* find(std::string_view path) const;
  // The node at this path, or the next one in the order of a Walk. Null: there is none.
  Node* first_from(std::string_view path) const;
  Node* find_child(const Node* parent, std::string_view name) const;

  // A new node; null when there is a child of that name. Cheapest when the name comes after those of all siblings.
  // REQUIRES: the name is not empty, has no slash and at most kNameBytesMax bytes; null data is empty.
  Node* insert(Node* parent, std::string_view name, BytesView data = {}, bool data_is_null = false);
  // REQUIRES: no children; not the root.
  void erase(Node* node);
  // REQUIRES: null data is empty.
  void set_data(Node* node, BytesView data, bool is_null = false);
  // Back to a lone root with all fields zero.
  void clear();
  void clear(Discarded& discarded);
  // Moves the data of a node to a new allocation, so that the allocator can give up pages that are mostly free.
  void move_data(Node* node);
  // Likewise for the node itself, whose new address it returns. REQUIRES: not the root.
  Node* move(Node* node);

  static std::string path_of(const Node* node);
  // Of the node and its descendants; nothing for null.
  static Totals totals_of(const Node* node);
  static constexpr size_t kNameBytesMax = 0xFFFF;

  uint64_t node_count() const { return node_count_; }
  // Bytes of paths and data together, as ZooKeeper's approximate data size counts them.
  uint64_t data_bytes() const { return data_bytes_; }
  // What the allocator has given for the nodes beneath the root, and for the sets of children, about.
  uint64_t memory_bytes() const { return memory_bytes_; }

 private:
  static Node* make(std::string_view name, size_t data_size);
  static void free(Node* node);
  static void discard_children(Node* node, Discarded& discarded);
  static void free_block(Node* node);  // of its data, if they have one
  static size_t path_size(const Node* node);
  // Adds `change`, which may wrap around, to the totals of the ancestors.
  static void count(const Node* node, Totals change);

  ValueBlocks values_;
  Node* root_;
  mutable RecentNodes recent_;
  uint64_t node_count_ = 1;
  uint64_t data_bytes_ = 1;  // the root's path
  uint64_t memory_bytes_ = 0;
};

// Visits a subtree depth first, parents before children, siblings by name. Good until the next insert or erase; one
// that begins at the node where another stood goes on from there.
class Walk {
 public:
  // Does not leave the subtree of `top`; null: visits everything that follows `node`.
  explicit Walk(Node* node, const Node* top = nullptr) : node_(node), top_(top) {}

  // Null after the last.
  Node* node() const { return node_; }
  void next();
  // Tree::move() has given its node this address.
  void on_moved(Node* moved) { node_ = moved; }

 private:
  Node* node_;
  const Node* top_;
  std::optional<Children::const_iterator> place_;  // of node_ among its siblings; nothing: not looked up yet
};

}  // namespace conclave::state
