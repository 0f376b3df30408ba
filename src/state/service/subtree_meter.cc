#include "state/service/subtree_meter.h"

#include <string>
#include <utility>

#include "base/assert.h"
#include "state/tree/path.h"

namespace conclave::state {

void SubtreeMeter::limit(std::vector<SubtreeLimit> limits, const Tree& tree) {
  by_name_.clear();
  accounts_.resize(limits.size());
  places_ = {};
  for (size_t place = 0; place < limits.size(); ++place) {
    accounts_[place].limit = std::move(limits[place]);
    by_name_.emplace(accounts_[place].limit.name, &accounts_[place]);
    for (const std::string& subtree : accounts_[place].limit.subtrees) {
      const bool is_new = places_.add(subtree, place);
      CONCLAVE_ASSERT(is_new);
    }
  }
  count_again(tree);
}

void SubtreeMeter::count_again(const Tree& tree) {
  for (Account& account : accounts_) {
    account.bytes = 0;
    account.charged_by = {};
  }
  for (Account& account : accounts_) {
    for (const std::string& subtree : account.limit.subtrees) {
      const Totals all = Tree::totals_of(tree.find(subtree));
      const auto bytes = static_cast<int64_t>(all.data_bytes + all.path_bytes + all.nodes * SubtreeLimit::kNodeBytes);
      account.bytes += bytes;
      if (subtree != kRootPath) charge(parent_path(subtree), -bytes);  // it does not count for the subtree above it
    }
  }
}

const SubtreeMeter::Account* SubtreeMeter::find(std::string_view name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : found->second;
}

}  // namespace conclave::state
