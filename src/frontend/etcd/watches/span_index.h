// Finds the spans that contain a key, in the time of a search and of what it finds. A treap by first key, in which each
// node knows the span below it that reaches furthest. Pure.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <utility>

#include "state/keys/span.h"

namespace conclave::frontend::etcd {

class SpanIndex {
 public:
  // Part of what is indexed. Span and number stay as they are while it is in the index.
  struct Node {
    keys::Span span;
    uint64_t number = 0;  // no other node has it

   private:
    friend class SpanIndex;
    Node* left_ = nullptr;
    Node* right_ = nullptr;
    const Node* furthest_ = nullptr;
  };

  void insert(Node* node) {
    node->left_ = node->right_ = nullptr;
    const auto [before, behind] = split(root_, *node);
    root_ = join(join(before, refreshed(node)), behind);
  }
  // REQUIRES: it is in the index.
  void erase(const Node* node) { root_ = without(root_, *node); }
  // By first key and number, from behind `after` on, which may be null and need not be in the index. `visit(Node&)`
  // does not change the index, and returns false to stop. Then the result is false too.
  template <class Visit>
  bool for_each(BytesView key, const Node* after, const Visit& visit) const {
    return visit_below(root_, key, after, visit);
  }

 private:
  static bool precedes(const Node& a, const Node& b) {
    return std::pair(a.span.key, a.number) < std::pair(b.span.key, b.number);
  }
  static uint64_t priority(const Node& node) {
    const uint64_t mixed = node.number * 0x9E37'79B9'7F4A'7C15;
    return (mixed ^ mixed >> 29) * 0xBF58'476D'1CE4'E5B9;
  }
  static bool reaches_further(const keys::Span& a, const keys::Span& b) {
    if (a.is_open() || b.is_open()) return !b.is_open();
    return std::pair(a.is_one_key() ? a.key : a.end, a.is_one_key()) >
           std::pair(b.is_one_key() ? b.key : b.end, b.is_one_key());
  }

  static Node* refreshed(Node* node) {
    node->furthest_ = node;
    for (const Node* const child : {node->left_, node->right_}) {
      if (child != nullptr && reaches_further(child->furthest_->span, node->furthest_->span)) {
        node->furthest_ = child->furthest_;
      }
    }
    return node;
  }
  static std::pair<Node*, Node*> split(Node* top, const Node& at) {
    if (top == nullptr) return {nullptr, nullptr};
    const bool is_before = precedes(*top, at);
    const auto [before, behind] = split(is_before ? top->right_ : top->left_, at);
    (is_before ? top->right_ : top->left_) = is_before ? before : behind;
    return is_before ? std::pair(refreshed(top), behind) : std::pair(before, refreshed(top));
  }
  static Node* join(Node* before, Node* behind) {
    if (before == nullptr || behind == nullptr) return before == nullptr ? behind : before;
    if (priority(*before) > priority(*behind)) {
      before->right_ = join(before->right_, behind);
      return refreshed(before);
    }
    behind->left_ = join(before, behind->left_);
    return refreshed(behind);
  }
  static Node* without(Node* top, const Node& node) {
    if (top == &node) return join(top->left_, top->right_);
    Node*& side = precedes(node, *top) ? top->left_ : top->right_;
    side = without(side, node);
    return refreshed(top);
  }
  template <class Visit>
  static bool visit_below(Node* top, BytesView key, const Node* after, const Visit& visit) {
    for (; top != nullptr && !top->furthest_->span.ends_before(key); top = top->right_) {
      if (after != nullptr && !precedes(*after, *top)) continue;
      if (!visit_below(top->left_, key, after, visit)) return false;
      if (key < top->span.key) break;
      if (!top->span.ends_before(key) && !visit(*top)) return false;
    }
    return true;
  }

  Node* root_ = nullptr;
};

}  // namespace conclave::frontend::etcd
