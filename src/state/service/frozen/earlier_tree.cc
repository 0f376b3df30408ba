#include "state/service/frozen/earlier_tree.h"

#include <algorithm>

#include "state/tree/path.h"

namespace conclave::state {

EarlierNode* EarlierTree::saved(const Node* node) const {
  const auto found = places_.find(node);
  return found == places_.end() ? nullptr : found->second;
}

// The ancestors are saved too, because their numbers of descendants change. Returns null for a new node.
EarlierNode* EarlierTree::save(const Node& node) {
  if (is_new(node)) return nullptr;
  for (const Node* next = &node; next != nullptr && !places_.contains(next); next = next->parent) {
    places_.emplace(next, &nodes_.emplace_back(describe_(*next)));
    cost_ += cost::kUpdate;
  }
  return saved(&node);
}

void EarlierTree::before_data_changes(const Node& node) {
  EarlierNode* const earlier = save(node);
  if (earlier == nullptr || earlier->old_data != nullptr) return;
  earlier->old_data = std::make_shared<const Bytes>(node.data());
  cost_ += node.data_size;
}

void EarlierTree::before_erase(const Node& node) {
  if (is_new(node)) return;
  before_data_changes(node);
  EarlierNode* const earlier = places_.extract(&node).mapped();
  earlier->node = nullptr;
  std::shared_ptr<DeletedChildren>& siblings = saved(node.parent)->deleted;
  if (siblings == nullptr) siblings = std::make_shared<DeletedChildren>();
  siblings->emplace(node.name(), earlier);
}

void EarlierTree::discard(Discarded& discarded) {
  discarded.take(places_);
  discarded.take(nodes_, [](EarlierNode& node, Discarded& all) {
    if (node.deleted.use_count() == 1) all.take(*node.deleted);
  });
}

std::optional<EarlierNode> EarlierTree::find(std::string_view path) const {
  if (path == kRootPath) path = {};
  if (!path.empty() && path.front() != '/') return std::nullopt;
  const Node* node = tree_.root();
  const EarlierNode* earlier = saved(node);
  for (std::string_view name; !path.empty() && next_component(&path, &name);) {
    if (earlier != nullptr && earlier->deleted != nullptr && earlier->deleted->contains(name)) {
      earlier = earlier->deleted->find(name)->second;
      node = nullptr;
      continue;
    }
    if (node != nullptr) node = tree_.find_child(node, name);
    if (node == nullptr || is_new(*node)) return std::nullopt;
    earlier = saved(node);
  }
  return earlier != nullptr ? *earlier : describe_(*node);
}

std::vector<std::string_view> EarlierTree::children_after(const EarlierNode& parent, std::string_view after,
                                                          size_t most) const {
  std::vector<std::string_view> names;
  if (parent.node != nullptr && parent.node->extension) {
    const Children& children = parent.node->extension->children;
    for (auto next = children.upper_bound(after); next != children.end() && names.size() < most; ++next) {
      if (!is_new(**next)) names.push_back((*next)->name());
    }
  }
  if (parent.deleted == nullptr) return names;
  auto next = parent.deleted->upper_bound(after);
  for (size_t taken = 0; next != parent.deleted->end() && taken < most; ++next, ++taken)
    names.emplace_back(next->first);
  std::ranges::sort(names);
  names.resize(std::min(names.size(), most));
  return names;
}

}  // namespace conclave::state
