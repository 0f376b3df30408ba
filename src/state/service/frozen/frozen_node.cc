#include "state/service/frozen/frozen_node.h"

#include <vector>

#include "state/service/frozen/earlier_tree.h"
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

FrozenNode::FrozenNode(FrozenNodes& all, const EarlierNode& node, Zxid multi, Part part)
    : all_(&all),
      node_(part == Part::data && node.old_data != nullptr ? nullptr : node.node),
      part_(part),
      stat_(node.stat),
      data_is_null_(node.data_is_null),
      name_bytes_(part == Part::children ? node.totals.child_name_bytes : 0),
      old_data_(part == Part::data ? node.old_data : nullptr),
      multi_(multi),
      deleted_(part == Part::children ? node.deleted : nullptr) {}

bool FrozenNode::hides(const Node& child) const {
  return multi_ && child.czxid >= *multi_;
}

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
  const DeletedChildren none_deleted;
  const DeletedChildren& all_deleted = deleted_ != nullptr ? *deleted_ : none_deleted;
  auto deleted = all_deleted.upper_bound(listed_);
  for (bool wants_more = true;;) {
    std::optional<std::string_view> name;
    if (child != present.end()) name = (*child)->name();
    if (changed != existed_.end() && (!name || changed->first < *name)) name = changed->first;
    if (deleted != all_deleted.end() && (!name || deleted->first < *name)) name = deleted->first;
    if (!name) break;
    if (!wants_more || budget.is_spent()) return false;
    listed_ = *name;
    bool existed = false;
    if (child != present.end() && (*child)->name() == listed_) existed = !hides(**child++);
    if (changed != existed_.end() && changed->first == listed_) {
      existed = changed->second;
      changed = rereads_ ? std::next(changed) : existed_.erase(changed);
      if (!rereads_) bytes_ -= kNameEntryBytes + listed_.size();
    }
    if (deleted != all_deleted.end() && deleted->first == listed_) {
      existed = true;
      ++deleted;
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

std::unique_ptr<FrozenNode> FrozenNodes::freeze(const EarlierNode& node, Zxid multi, FrozenNode::Part part) {
  std::unique_ptr<FrozenNode> frozen(new FrozenNode(*this, node, multi, part));
  readers_.insert({{frozen->node_, part}, frozen.get()});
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

void FrozenNodes::before_child_changes(const Node& parent, std::string_view name, const Node* child) {
  for_each({&parent, FrozenNode::Part::children}, [&](FrozenNode& reader) {
    if (name <= reader.listed_ && !reader.rereads_) return;
    if (reader.multi_ && (child == nullptr || reader.hides(*child))) return;
    const auto [known, is_new] = reader.existed_.try_emplace(std::string(name), child != nullptr);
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
  before_child_changes(*node.parent, node.name(), &node);
}

void FrozenNodes::clear() {
  for (const auto& [key, reader] : readers_) reader->all_ = nullptr;
  readers_.clear();
}

}  // namespace conclave::state
