// Which nodes changed since a snapshot wrote all of them: the next one reuses the others from that file. Also gives
// nodes their marks, which show it and a snapshot in progress which nodes have changed. Private to state/service. Loop
// thread only.
//
// Invariants, for the mark m of a node, the generation w of the last snapshot of all nodes and a later one g:
//   M1  m < w: not written by that snapshot yet. m = w: written, and not changed since.
//   M2  m > w: changed or born since w began, and in the set, if it is known. In a snapshot g of the changes it is due
//       if m < g.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/bytes.h"
#include "base/ids.h"
#include "state/tree/tree.h"

namespace conclave::state {

class ChangeSet {
 public:
  static constexpr uint32_t kMarkMax = (uint32_t{1} << 27) - 1;
  // More than one node in so many: to write all of them anew is hardly dearer then, and the set is forgotten.
  static constexpr uint64_t kShare = 4;

  explicit ChangeSet(uint32_t generation = 0) : generation_(generation) {}

  // A snapshot of all nodes begins, at `zxid`: nothing has changed since. Its generation.
  uint32_t begin_whole(Tree& tree, Zxid zxid);
  // A snapshot of the set begins; the set stays. Its generation. REQUIRES: known().
  uint32_t begin_changed();
  void end_changed();
  // The set of changed nodes is unknown from now on, until begin_whole().
  void forget();
  bool known() const { return known_ && generation_ < kMarkMax; }

  void before_change(Node* node) {
    if (is_unchanged(*node)) insert(node);
  }
  // As far as that is known.
  bool is_unchanged(const Node& node) const { return known_ && node.snapshot_mark <= whole_; }
  void born(Node* node) {
    node->snapshot_mark = generation_ & kMarkMax;
    if (known_) insert(node);
  }
  void before_erase(const Node* node, std::string_view path);

  void on_moved(const Node* from, Node* to);
  size_t memory_bytes() const {
    return (nodes_.capacity() + 2 * places_.capacity()) * sizeof(void*) + erased_.capacity();
  }

  uint32_t whole() const { return whole_; }
  Zxid since() const { return since_; }
  // In the order in which they first changed, hence none before a parent that was born since. Null: erased.
  const std::vector<Node*>& nodes() const { return nodes_; }
  // Records of a snapshot: the paths that were there and were erased, children first.
  BytesView erased() const { return erased_; }

 private:
  void insert(Node* node);
  void compact();

  bool known_ = false;
  bool read_ = false;  // by a snapshot: nothing moves
  uint32_t whole_ = 0;
  uint32_t generation_;
  Zxid since_;
  uint64_t limit_ = 0;
  std::vector<Node*> nodes_;
  absl::flat_hash_map<const Node*, size_t> places_;  // in nodes_; never iterated
  Bytes erased_;
  uint64_t erased_count_ = 0;
};

}  // namespace conclave::state
