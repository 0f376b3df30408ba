// The paths of the nodes of a walk: siblings share that of their parent. Good until the tree changes. Private to
// state/service.
#pragma once

#include <string>
#include <string_view>

#include "state/tree/path.h"
#include "state/tree/tree.h"

namespace conclave::state {

class WalkPaths {
 public:
  // Valid until the next call.
  std::string_view of(const Node& node) {
    if (node.parent == nullptr) return kRootPath;
    if (node.parent != parent_) {
      parent_ = node.parent;
      path_ = Tree::path_of(&node);
      name_at_ = path_.size() - node.name_size;
      return path_;
    }
    path_.resize(name_at_);
    return path_.append(node.name());
  }

 private:
  const Node* parent_ = nullptr;
  std::string path_;
  size_t name_at_ = 0;
};

}  // namespace conclave::state
