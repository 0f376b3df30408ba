#include "state/tree/tree.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <limits>
#include <memory>
#include <new>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "state/tree/path.h"

namespace conclave::state {

namespace {

// Data of up to this size lies in the node when it is made. More would be wasted when the data grows out of it.
constexpr size_t kRoomBytesMax = 256;
// The C library hands out memory in steps of 16 bytes and keeps 8 for itself: what would be left over is room.
constexpr size_t kBlockStep = 16;
constexpr size_t kBlockHeader = 8;

constexpr size_t usable_size(size_t wanted) {
  return (wanted + kBlockHeader + kBlockStep - 1) / kBlockStep * kBlockStep - kBlockHeader;
}

// Allocators have about four sizes of blocks for each power of two.
constexpr size_t allocated(size_t wanted) {
  const size_t step = std::max(std::bit_floor(wanted - 1) / 4, kBlockStep);
  return (wanted + step - 1) & ~(step - 1);
}

constexpr size_t kSiblingBytes = 12;  // a place among the children of a node, whose blocks are not full
constexpr size_t kParentBytes = 96;   // the extension of a node with children, and the first block of them

size_t node_bytes(const Node& node) {
  return allocated(sizeof(Node) + node.name_size + node.room_size) + kSiblingBytes;
}

size_t block_bytes(const Node& node) {
  return node.data_is_in_room() ? 0 : ValueBlocks::block_bytes(Node::kHashBytes + node.data_size);
}
char* allocate_block(ValueBlocks& values, size_t data_size) {
  return static_cast<char*>(values.allocate(Node::kHashBytes + data_size));
}

void add(const Totals& more, Totals* totals) {
  totals->nodes += more.nodes;
  totals->path_bytes += more.path_bytes;
  totals->data_bytes += more.data_bytes;
  totals->child_name_bytes += more.child_name_bytes;
}

// The paths of the children begin with `prefix_bytes` and a slash. It recurses only into small subtrees.
Totals totals_below(const Node& node, size_t prefix_bytes) {
  if (!node.extension) return {};
  if (const Totals* const kept = node.extension->below.totals()) return *kept;
  Totals totals;
  for (const Node* const child : node.extension->children) {
    const size_t path_bytes = prefix_bytes + 1 + child->name_size;
    const Totals below = totals_below(*child, path_bytes);
    add({below.nodes + 1, below.path_bytes + path_bytes, below.data_bytes + child->data_size, child->name_size},
        &totals);
  }
  return totals;
}

}  // namespace

Node* Tree::make(std::string_view name, size_t data_size) {
  CONCLAVE_ASSERT(name.size() <= kNameBytesMax);
  const size_t room = data_size <= kRoomBytesMax ? std::max(data_size, sizeof(char*)) : sizeof(char*);
  const size_t size = usable_size(sizeof(Node) + name.size() + room);
  Node* node = new (::operator new(size)) Node();
  node->name_size = static_cast<uint16_t>(name.size());
  node->room_size = static_cast<uint16_t>(size - sizeof(Node) - name.size());
  std::memcpy(node->room() - name.size(), name.data(), name.size());
  return node;
}

void Tree::free(Node* node) {
  free_block(node);
  node->~Node();
  ::operator delete(node);
}

void Tree::free_block(Node* node) {
  if (!node->data_is_in_room()) ValueBlocks::free(node->block() - Node::kHashBytes, Node::kHashBytes + node->data_size);
}

Tree::Tree() : root_(make("", 0)) {}

Tree::~Tree() {
  clear();
  free(root_);
}

Node* Tree::find(std::string_view path) const {
  if (path.empty() || path == kRootPath) return root_;
  if (path.front() != '/') return nullptr;
  Node* node = root_;
  std::string_view component;
  while (next_component(&path, &component)) {
    node = find_child(node, component);
    if (node == nullptr) return nullptr;
  }
  return node;
}

Node* Tree::first_from(std::string_view path) const {
  Node* node = root_;
  Node* later = nullptr;  // the first node behind the subtree of `node`
  for (std::string_view name; path != kRootPath && next_component(&path, &name);) {
    if (!node->extension) return later;
    const Children& children = node->extension->children;
    auto child = children.lower_bound(name);
    if (child == children.end()) return later;
    node = *child;
    if (node->name() != name) return node;
    if (++child != children.end()) later = *child;
  }
  return node;
}

Node* Tree::find_child(const Node* parent, std::string_view name) const {
  if (!parent->extension) return nullptr;
  if (Node* known = recent_.find(parent, name)) return known;
  const Children& children = parent->extension->children;
  const auto it = children.find(name);
  if (it == children.end()) return nullptr;
  recent_.add(*it, node_count_);
  return *it;
}

Node* Tree::insert(Node* parent, std::string_view name, BytesView data, bool data_is_null) {
  CONCLAVE_ASSERT(!name.empty());
  Node* node = make(name, data.size());
  Children& siblings = parent->extend().children;
  const size_t count = siblings.size();
  siblings.insert(siblings.end(), node);
  if (siblings.size() == count) {
    free(node);
    return nullptr;
  }
  node->parent = parent;
  ++node_count_;
  const size_t path_bytes = path_size(node);
  data_bytes_ += path_bytes;
  Tree::count(node, {.nodes = 1, .path_bytes = path_bytes, .child_name_bytes = name.size()});
  memory_bytes_ += node_bytes(*node) + (count == 0 ? kParentBytes : 0);
  set_data(node, data, data_is_null);
  return node;
}

void Tree::erase(Node* node) {
  CONCLAVE_ASSERT(node->parent != nullptr);
  CONCLAVE_ASSERT(node->child_count() == 0);
  --node_count_;
  const size_t path_bytes = path_size(node);
  data_bytes_ -= path_bytes + node->data_size;
  count(node, {UINT64_MAX, 0 - path_bytes, uint64_t{0} - node->data_size, uint64_t{0} - node->name_size});
  node->parent->extension->children.erase(node);
  memory_bytes_ -= node_bytes(*node) + block_bytes(*node) + (node->parent->child_count() == 0 ? kParentBytes : 0);
  recent_.forget(node);
  free(node);
}

void Tree::set_data(Node* node, BytesView data, bool is_null) {
  CONCLAVE_ASSERT(!is_null || data.empty());
  CONCLAVE_ASSERT(data.size() <= std::numeric_limits<uint32_t>::max());
  node->null_bit = is_null ? 1 : 0;
  data_bytes_ = data_bytes_ - node->data_size + data.size();
  if (node->data_size != data.size()) {
    count(node, {.data_bytes = data.size() - node->data_size});
    free_block(node);
    memory_bytes_ -= block_bytes(*node);
    node->data_size = static_cast<uint32_t>(data.size());
    memory_bytes_ += block_bytes(*node);
    if (!node->data_is_in_room()) node->set_block(allocate_block(values_, data.size()) + Node::kHashBytes);
  }
  if (!node->data_is_in_room()) node->know_hash(0);
  if (!data.empty()) std::memcpy(node->data_is_in_room() ? node->room() : node->block(), data.data(), data.size());
}

void Tree::move_data(Node* node) {
  if (node->data_is_in_room()) return;
  char* const block = allocate_block(values_, node->data_size);
  std::memcpy(block, node->block() - Node::kHashBytes, Node::kHashBytes + node->data_size);
  free_block(node);
  node->set_block(block + Node::kHashBytes);
}

Node* Tree::move(Node* node) {
  recent_.forget(node);
  const auto place = node->parent->extension->children.find(node);
  const size_t behind = node->name_size + node->room_size;
  Node* const moved = new (::operator new(sizeof(Node) + behind)) Node(std::move(*node));
  std::memcpy(moved->room() - moved->name_size, node->room() - moved->name_size, behind);
  const_cast<Node*&>(*place) = moved;  // NOLINT(cppcoreguidelines-pro-type-const-cast): the name stays
  if (moved->extension) {
    moved->extension = std::make_unique<Extension>(std::move(*moved->extension));
    for (Node* const child : moved->extension->children) {
      recent_.forget(child);
      child->parent = moved;
    }
  }
  ::operator delete(node);
  return moved;
}

void Tree::discard_children(Node* node, Discarded& discarded) {
  if (!node->extension) return;
  discarded.take(node->extension->children, [](Node* child, Discarded& all) {
    discard_children(child, all);
    free(child);
  });
}

void Tree::clear() {
  Discarded discarded;
  clear(discarded);
}

void Tree::clear(Discarded& discarded) {
  recent_.forget_all();
  values_.keep_alive_in(discarded);
  discard_children(root_, discarded);
  free(root_);
  root_ = make("", 0);
  node_count_ = 1;
  data_bytes_ = 1;
  memory_bytes_ = 0;
}

void Tree::count(const Node* node, Totals change) {
  for (const Node* above = node->parent; above != nullptr; above = above->parent, change.child_name_bytes = 0) {
    Descendants& below = above->extension->below;
    if (Totals* const totals = below.totals()) {
      add(change, totals);
    } else if (below.count(change.nodes)) {
      below.keep(totals_below(*above, above->parent == nullptr ? 0 : path_size(above)));
    }
  }
}

Totals Tree::totals_of(const Node* node) {
  if (node == nullptr) return {};
  const size_t path_bytes = path_size(node);
  Totals totals = totals_below(*node, node->parent == nullptr ? 0 : path_bytes);
  add({1, path_bytes, node->data_size}, &totals);
  return totals;
}

size_t Tree::path_size(const Node* node) {
  size_t size = 0;
  for (; node->parent != nullptr; node = node->parent) size += 1 + node->name_size;
  return size == 0 ? 1 : size;
}

std::string Tree::path_of(const Node* node) {
  if (node->parent == nullptr) return std::string(kRootPath);
  std::string path(path_size(node), '/');
  size_t end = path.size();
  for (; node->parent != nullptr; node = node->parent) {
    end -= node->name_size;
    path.replace(end, node->name_size, node->name());
    --end;
  }
  return path;
}

void Walk::next() {
  if (node_->child_count() > 0) {
    place_ = node_->extension->children.begin();
    node_ = **place_;
    return;
  }
  for (; node_ != top_ && node_->parent != nullptr; node_ = node_->parent, place_.reset()) {
    const Children& siblings = node_->parent->extension->children;
    if (!place_) place_ = siblings.find(node_);
    if (++*place_ == siblings.end()) continue;
    node_ = **place_;
    return;
  }
  node_ = nullptr;
}

}  // namespace conclave::state
