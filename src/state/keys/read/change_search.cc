#include "state/keys/read/change_search.h"

#include <algorithm>
#include <utility>

namespace conclave::keys {

bool ChangeSearch::advance(Budget& budget) {
  const auto steps_left = static_cast<int64_t>(limits_.steps - steps_ + 1);
  const int64_t granted = std::min(budget.left(), steps_left * static_cast<int64_t>(cost::kStep));
  Budget own(granted);
  const auto is_unchanged = [this](const Census::Stretch& stretch, bool /*is_whole*/) {
    return stretch.last_revision < first_;
  };
  const bool is_complete = walk_.advance(own, &steps_, is_unchanged, [&](const Version& version) {
    if (version.mod_revision < first_) return false;
    found_.insert(version.mod_revision);
    own.spend(cost::kStep);
    return true;
  });
  budget.spend(static_cast<size_t>(granted - own.left()));
  return is_complete || is_beyond_limits();
}

std::optional<ChangeSearch::Revisions> ChangeSearch::take_result() {
  if (is_beyond_limits()) return std::nullopt;
  return std::move(found_);
}

}  // namespace conclave::keys
