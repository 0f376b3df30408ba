// Selects records by operation and subtree. Pure.
#pragma once

#include <bitset>
#include <string>
#include <string_view>
#include <vector>

#include "security/audit/record.h"

namespace conclave::audit {

class Filter {
 public:
  // No `operations`: all that do more than read. No `subtrees`: the whole tree. A subtree is the path of its highest
  // node, which belongs to it. What is about no node is wanted whatever the subtrees.
  Filter(const std::vector<Operation>& operations, std::vector<std::string> subtrees);

  bool wants(Operation operation, std::string_view node) const;
  // A range is wanted if it overlaps a subtree. An empty `end` means that it has no upper bound.
  bool wants_range(Operation operation, std::string_view first, std::string_view end) const;

 private:
  std::bitset<kOperations> operations_;
  std::vector<std::string> subtrees_;  // without a slash at the end: empty for "/"
};

}  // namespace conclave::audit
