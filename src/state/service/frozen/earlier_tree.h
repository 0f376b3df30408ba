// The tree as it was before a multi that is applied over several turns of the loop. Readers see it until the multi is
// complete. A node that the multi has created is recognized by its czxid, and any other node is saved before it
// changes. Private to state/service. Loop thread only.
#pragma once

#include <absl/container/btree_map.h>
#include <deque>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/work/discarded.h"
#include "state/service/frozen/frozen_node.h"
#include "state/tree/tree.h"
#include "state/txn/acl.h"

namespace conclave::state {

struct EarlierNode {
  const Node* node = nullptr;  // null: the multi has deleted it
  Stat stat;
  Totals totals;
  Lifetime lifetime = Lifetime::persistent;
  bool data_is_null = false;
  std::shared_ptr<const Acl> acl;
  std::shared_ptr<const Bytes> old_data = nullptr;     // null: `node` still has it
  std::shared_ptr<DeletedChildren> deleted = nullptr;  // null: there are none

  BytesView data() const { return old_data != nullptr ? BytesView(*old_data) : node->data(); }
};

class EarlierTree {
 public:
  using Describe = std::function<EarlierNode(const Node&)>;

  // `zxid` is that of the multi. REQUIRES: no node moves while this exists.
  EarlierTree(const Tree& tree, Zxid zxid, Describe describe)
      : tree_(tree), zxid_(zxid), describe_(std::move(describe)) {}

  Zxid zxid() const { return zxid_; }
  bool is_new(const Node& node) const { return node.czxid == zxid_; }

  void before_child_is_created(const Node& parent) { save(parent); }
  void before_data_changes(const Node& node);
  void before_erase(const Node& node);
  // Returns the estimated cost of what was saved since the last call.
  size_t take_cost() { return std::exchange(cost_, 0); }
  void discard(Discarded& discarded);

  std::optional<EarlierNode> find(std::string_view path) const;
  // Returns up to `most` names that follow `after`, sorted.
  std::vector<std::string_view> children_after(const EarlierNode& parent, std::string_view after, size_t most) const;

 private:
  EarlierNode* save(const Node& node);
  EarlierNode* saved(const Node* node) const;

  const Tree& tree_;
  const Zxid zxid_;
  const Describe describe_;
  std::deque<EarlierNode> nodes_;
  absl::btree_map<const Node*, EarlierNode*> places_;  // of those that are still in the tree
  size_t cost_ = 0;
};

}  // namespace conclave::state
