#include "state/service/frozen/frozen_node.h"

#include <vector>

#include "state/tree/tree.h"

namespace conclave::state {
namespace {

constexpr size_t kNameEntryBytes = 64;

}  // namespace

FrozenNode::FrozenNode(FrozenNodes& all, const Node& node, const Stat& stat, Part part)
    : all_(&all),
      node_(&node),
      part_(part),
      stat_(stat),
      data_is_null_(node.data_is_null()),
      name_bytes_(part == Part::children ? Tree::totals_of(&node).child_name_bytes : 0) {}

FrozenNode::~FrozenNode() {
  if (all_ != nullptr) all_->readers_.erase({{node_, part_}, this});
}

BytesView FrozenNode::data() const {
  return old_data_ != nullptr ? BytesView(*old_data_) : node_->data();
}

bool FrozenNode::read_children(Budget& budget, const std::function<bool(std::string_view)>& visit) {
  const Children none;
  const Children& present = node_ != nullptr && node_->extension ? node_->extension->children : none;
  auto child = present.upper_bound(std::string_view(listed_));
  auto changed = existed_.upper_bound(listed_);
  for (bool wants_more = true; child != present.end() || changed != existed_.end();) {
    if (!wants_more || budget.is_spent()) return false;
    bool existed = true;
    if (changed != existed_.end() && (child == present.end() || changed->first <= (*child)->name())) {
      listed_ = changed->first;
      existed = changed->second;
      changed = rereads_ ? std::next(changed) : existed_.erase(changed);
      if (!rereads_) bytes_ -= kNameEntryBytes + listed_.size();
      if (child != present.end() && (*child)->name() == listed_) ++child;
    } else {
      listed_ = (*child++)->name();
    }
    budget.spend(cost::kItem + listed_.size() * cost::kByte);
    if (existed) wants_more = visit(listed_);
  }
  if (rereads_) listed_.clear();
  return true;
}

std::unique_ptr<FrozenNode> FrozenNodes::freeze(const Node& node, const Stat& stat, FrozenNode::Part part) {
  std::unique_ptr<FrozenNode> frozen(new FrozenNode(*this, node, stat, part));
  readers_.insert({{&node, part}, frozen.get()});
  return frozen;
}

template <class Visit>
void FrozenNodes::for_each(Key key, Visit visit) {
  for (auto one = readers_.lower_bound({key, nullptr}); one != readers_.end() && one->first == key; ++one) {
    visit(*one->second);
  }
}

void FrozenNodes::detach(Key key) {
  std::vector<FrozenNode*> readers;
  for_each(key, [&](FrozenNode& reader) { readers.push_back(&reader); });
  for (FrozenNode* const reader : readers) {
    readers_.erase({key, reader});
    reader->node_ = nullptr;
    readers_.insert({{nullptr, key.second}, reader});
  }
}

void FrozenNodes::before_data_changes(const Node& node) {
  std::shared_ptr<const Bytes> copy;
  for_each({&node, FrozenNode::Part::data}, [&](FrozenNode& reader) {
    if (copy == nullptr) copy = std::make_shared<const Bytes>(node.data());
    reader.old_data_ = copy;
  });
  detach({&node, FrozenNode::Part::data});
}

void FrozenNodes::before_child_changes(const Node& parent, std::string_view name, bool exists) {
  for_each({&parent, FrozenNode::Part::children}, [&](FrozenNode& reader) {
    if (name <= reader.listed_ && !reader.rereads_) return;
    const auto [known, is_new] = reader.existed_.try_emplace(std::string(name), exists);
    if (is_new) {
      reader.bytes_ += kNameEntryBytes + name.size();
    } else if (!known->second) {  // it has come and gone
      reader.existed_.erase(known);
      reader.bytes_ -= kNameEntryBytes + name.size();
    }
  });
}

void FrozenNodes::before_erase(const Node& node) {
  before_data_changes(node);
  detach({&node, FrozenNode::Part::children});
  before_child_changes(*node.parent, node.name(), /*exists=*/true);
}

void FrozenNodes::clear() {
  for (const auto& [key, reader] : readers_) reader->all_ = nullptr;
  readers_.clear();
}

}  // namespace conclave::state
