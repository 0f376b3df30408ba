#include "state/service/change_set.h"

#include "base/assert.h"
#include "state/service/snapshot_format.h"

namespace conclave::state {

uint32_t ChangeSet::begin_whole(Tree& tree, Zxid zxid) {
  forget();
  if (generation_ > kMarkMax - 2) {  // once in years
    for (Walk walk(tree.root()); walk.node() != nullptr; walk.next()) walk.node()->snapshot_mark = 0;
    generation_ = 0;
  }
  known_ = true;
  since_ = zxid;
  limit_ = tree.node_count() / kShare;
  whole_ = ++generation_;
  ++generation_;  // of what changes from here on
  return whole_;
}

uint32_t ChangeSet::begin_changed() {
  CONCLAVE_ASSERT(known() && !read_);
  read_ = true;
  return ++generation_;
}

void ChangeSet::end_changed() {
  read_ = false;
}

void ChangeSet::forget() {
  CONCLAVE_ASSERT(!read_);
  known_ = false;
  std::vector<Node*>().swap(nodes_);
  places_ = {};
  Bytes().swap(erased_);
  erased_count_ = 0;
}

void ChangeSet::insert(Node* node) {
  if (!read_ && places_.size() + erased_count_ >= limit_) return forget();
  if (!read_ && nodes_.size() > 2 * places_.size() + 1024) compact();
  node->snapshot_mark = generation_ & kMarkMax;
  places_.emplace(node, nodes_.size());
  nodes_.push_back(node);
}

void ChangeSet::compact() {
  std::erase(nodes_, nullptr);
  for (size_t i = 0; i < nodes_.size(); ++i) places_[nodes_[i]] = i;
}

void ChangeSet::before_erase(const Node* node, std::string_view path) {
  if (!known_) return;
  if (const auto place = places_.find(node); place != places_.end()) {
    nodes_[place->second] = nullptr;
    places_.erase(place);
  }
  if (node->czxid > since_) return;  // that snapshot has never heard of it
  snapshot::put_record(snapshot::Record::erased, path, &erased_);
  ++erased_count_;
}

void ChangeSet::on_moved(const Node* from, Node* to) {
  const auto place = places_.extract(from);
  if (place.empty()) return;
  nodes_[place.mapped()] = to;
  places_.emplace(to, place.mapped());
}

}  // namespace conclave::state
