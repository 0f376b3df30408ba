#include "state/service/subtree_meter.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/assert.h"
#include "state/tree/path.h"

namespace conclave::state {

void SubtreeMeter::limit(std::vector<SubtreeLimit> limits, const Tree& tree) {
  const bool same_subtrees = std::ranges::equal(limits, accounts_, [](const SubtreeLimit& limit, const Account& old) {
    return limit.subtrees == old.limit.subtrees;
  });
  accounts_.resize(limits.size());
  places_ = {};
  for (size_t place = 0; place < limits.size(); ++place) {
    accounts_[place].limit = std::move(limits[place]);
    for (const std::string& subtree : accounts_[place].limit.subtrees) {
      const bool is_new = places_.add(subtree, place);
      CONCLAVE_ASSERT(is_new);
    }
  }
  if (!same_subtrees) count_again(tree);
}

void SubtreeMeter::count_again(const Tree& tree) {
  for (Account& account : accounts_) {
    account.bytes = 0;
    const std::vector<std::string>& subtrees = account.limit.subtrees;
    for (const std::string& subtree : subtrees) {
      const auto is_above = [&](const std::string& other) { return other != subtree && within(subtree, other); };
      if (std::ranges::any_of(subtrees, is_above)) continue;  // it is read with that one
      Node* const top = tree.find(subtree);
      for (Walk walk(top, top); walk.node() != nullptr; walk.next()) {
        const std::string path = Tree::path_of(walk.node());
        if (covering(path) == &account) account.bytes += bytes_of(path, walk.node()->data_size, 1);
      }
    }
  }
}

const SubtreeMeter::Account* SubtreeMeter::find(std::string_view name) const {
  const auto found = std::ranges::find_if(accounts_, [name](const Account& one) { return one.limit.name == name; });
  return found == accounts_.end() ? nullptr : &*found;
}

}  // namespace conclave::state
