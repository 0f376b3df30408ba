#include "security/audit/filter.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"

namespace conclave::audit {

Filter::Filter(const std::vector<Operation>& operations, std::vector<std::string> subtrees)
    : subtrees_(std::move(subtrees)) {
  for (const Operation operation : operations) operations_.set(static_cast<size_t>(operation));
  for (size_t i = 0; operations.empty() && i < kOperations; ++i) {
    operations_.set(i, !only_reads(static_cast<Operation>(i)));
  }
  for (std::string& top : subtrees_) {
    while (top.ends_with('/')) top.pop_back();
  }
}

bool Filter::wants(Operation operation, std::string_view node) const {
  if (!operations_.test(static_cast<size_t>(operation))) return false;
  if (subtrees_.empty() || node.empty() || operation == Operation::reconfig) return true;
  return std::ranges::any_of(subtrees_, [node](std::string_view top) {
    return node.starts_with(top) &&
           (node.size() == top.size() || node[top.size()] == '/' || CONCLAVE_PLANT(subtree_by_letters));
  });
}

bool Filter::wants_range(Operation operation, std::string_view first, std::string_view end) const {
  if (!operations_.test(static_cast<size_t>(operation))) return false;
  const auto contains = [&](std::string_view key) { return first <= key && (end.empty() || key < end); };
  return wants(operation, first) ||
         std::ranges::any_of(subtrees_, [&](const std::string& top) { return contains(top) || contains(top + '/'); });
}

}  // namespace conclave::audit
