// A node as it was at one moment, for a response that is sent over many turns of the loop. Nothing is copied until the
// node changes: then its old data is, or the name of a child that is created or deleted before its turn.
// Service::freeze() makes one. Loop thread only.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/work/budget.h"
#include "state/txn/outcome.h"

namespace conclave::state {

struct Node;
struct EarlierNode;
class FrozenNodes;

// The children that an unfinished multi has deleted (earlier_tree.h). Only the names stay valid after its end.
using DeletedChildren = absl::btree_map<std::string, const EarlierNode*, std::less<>>;

class FrozenNode {
 public:
  enum class Part : uint8_t { data, children };

  ~FrozenNode();
  FrozenNode(const FrozenNode&) = delete;
  FrozenNode& operator=(const FrozenNode&) = delete;

  // False: the state was replaced, and the reader must give up. It is required by data() and read_children().
  bool holds() const { return all_ != nullptr; }
  const Stat& stat() const { return stat_; }
  // The memory of its copies. Readers of the same data share one copy, and its cost.
  size_t bytes() const { return old_data_ ? old_data_->size() / static_cast<size_t>(old_data_.use_count()) : bytes_; }

  // --- Part::data
  bool data_is_null() const { return data_is_null_; }
  // Valid until the next apply.
  BytesView data() const;

  // --- Part::children. stat() has their number.
  uint64_t name_bytes() const { return name_bytes_; }
  // Calls `visit(std::string_view)` for the next names, in order, until it returns false or the budget is spent.
  // Returns true after the last one.
  bool read_children(Budget& budget, const std::function<bool(std::string_view)>& visit);
  // Makes read_children() start again after the last name. REQUIRES: no name has been read yet.
  void allow_rereading() { rereads_ = true; }

 private:
  friend class FrozenNodes;
  FrozenNode(FrozenNodes& all, const Node& node, const Stat& stat, Part part);
  FrozenNode(FrozenNodes& all, const EarlierNode& node, Zxid multi, Part part);
  bool hides(const Node& child) const;

  FrozenNodes* all_;
  const Node* node_;  // null: it was deleted, or its data was copied
  const Part part_;
  const Stat stat_;
  const bool data_is_null_;
  bool rereads_ = false;
  const uint64_t name_bytes_;
  std::shared_ptr<const Bytes> old_data_;
  std::string listed_;                                       // the last name
  absl::btree_map<std::string, bool, std::less<>> existed_;  // of the later names that have changed
  size_t bytes_ = 0;
  // These are set if the node was frozen while a multi was applied in part.
  std::optional<Zxid> multi_;
  std::shared_ptr<const DeletedChildren> deleted_;
};

// The frozen nodes of one state, which announces every change here. Private to state/service.
class FrozenNodes {
 public:
  FrozenNodes() = default;
  ~FrozenNodes() { clear(); }
  FrozenNodes(const FrozenNodes&) = delete;
  FrozenNodes& operator=(const FrozenNodes&) = delete;

  std::unique_ptr<FrozenNode> freeze(const Node& node, const Stat& stat, FrozenNode::Part part);
  std::unique_ptr<FrozenNode> freeze(const EarlierNode& node, Zxid multi, FrozenNode::Part part);
  bool empty() const { return readers_.empty(); }
  bool has(const Node& node) const {
    const auto first = readers_.lower_bound({{&node, FrozenNode::Part::data}, nullptr});
    return first != readers_.end() && first->first.first == &node;
  }
  void before_data_changes(const Node& node);
  // `child` is the one that is about to be deleted, or null before a creation.
  void before_child_changes(const Node& parent, std::string_view name, const Node* child);
  void before_erase(const Node& node);
  // The state is about to be replaced.
  void clear();

 private:
  friend class FrozenNode;
  using Key = std::pair<const Node*, FrozenNode::Part>;

  // Calls `visit(FrozenNode&)`, in no order that matters.
  template <class Visit>
  void for_each(Key key, Visit visit);
  void detach(Key key);

  absl::btree_set<std::pair<Key, FrozenNode*>> readers_;  // those without a node are under null
};

}  // namespace conclave::state
