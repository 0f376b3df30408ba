#include "services/mirror/core/brake.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/plant.h"
#include "state/tree/path.h"

namespace conclave::mirror {
namespace {

constexpr size_t kFew = 10;  // so many nodes may always be deleted

using Effects = Brake::Effects;

// The nearest node above that the source has must have lost a child since, or be new itself.
bool was_deleted_since(std::string_view path, Zxid since, const subtree::TreeNodes& source) {
  while (path != state::kRootPath) {
    path = state::parent_path(path);
    if (const auto above = source.find(path); above != source.end()) return above->second.children_changed > since;
  }
  return false;
}

void count(const Comparison& c, const std::string& path, const std::optional<Copy>& copy, Effects& effects) {
  // Releases without an identity do not mark the ephemeral nodes of the lock service, which then look like new nodes.
  const bool is_earlier_release = c.shown.cell_uid != CellUid() && c.found.cell_uid == CellUid();
  const std::string original = moved(path, c.options.into, c.options.path);
  const auto there = c.target.find(path);
  bool is_explained = true;
  if (!copy) {
    ++effects.deleted;
    effects.loses_data = true;
    is_explained = was_deleted_since(original, c.shown.zxid, c.source);
  } else if (there == c.target.end()) {
    ++effects.created;
    is_explained = c.source.at(original).created > c.shown.zxid || is_earlier_release;
  } else if (there->second.data != copy->data) {
    ++effects.overwritten;
    effects.loses_data |= !there->second.data->empty();
    is_explained = copy->written > c.shown.zxid;
  }
  // Whether an ephemeral node of the lock service is copied depends on its children, and on the source's release.
  if (const auto node = c.source.find(original); node != c.source.end() && node->second.ephemeral) {
    effects.ephemeral += copy ? 0 : 1;
    return;
  }
  if (!is_explained && effects.unexplained.empty()) effects.unexplained = path;
}

// A restored cell has a new identity too, but also a new id and the same subtree. If the source has no identity, a
// subtree that was created again cannot be distinguished from one in another cell.
bool may_be_another_cell(const Record& shown, const Record& found) {
  if (shown.origins.empty()) return false;
  if (shown.origins.front() != found.origins.front()) {
    return shown.cell_uid == CellUid() || shown.cell_uid != found.cell_uid;
  }
  return shown.cell == found.cell && are_different_cells(shown.cell_uid, found.cell_uid);
}

std::string doubt_of(const Comparison& c, const Effects& effects) {
  if (c.shown.origins.empty() && !c.shown.partial) {
    return effects.loses_data ? fmt::format("the target cell already has data in {}", c.options.into) : "";
  }
  if (!c.shown.origins.empty() && c.shown.origins.front() != c.found.origins.front()) {
    return "the source subtree was recreated since it was mirrored, or --from now points to another cell";
  }
  if (!CONCLAVE_PLANT(mirror_follows_a_restore)) {
    if (c.shown.cell != CellId() && c.found.cell != CellId() && c.shown.cell != c.found.cell) {
      return "the source cell was restored from a backup";
    }
    if (are_different_cells(c.shown.cell_uid, c.found.cell_uid)) {
      return "the source cell was replaced by another cell with the same name";
    }
    if (c.found.zxid < c.shown.zxid) return "the source cell's data is older than the mirrored copy";
    if (!c.shown.origins.empty() && !effects.unexplained.empty()) {
      return fmt::format(
          "the source cell was restored from a backup, or a client wrote to the mirrored copy: {} differs unexpectedly "
          "between the two cells",
          effects.unexplained);
    }
  }
  const size_t gone = effects.deleted - effects.ephemeral;
  const bool are_many = gone > kFew && gone * 100 > effects.nodes * c.options.deleted_percent_max;
  return are_many ? fmt::format("more than {} % of mirrored nodes no longer exist in the source cell",
                                c.options.deleted_percent_max)
                  : "";
}

}  // namespace

Brake::Brake(const Comparison& comparison) : comparison_(comparison), next_(comparison.differences.begin()) {
  effects_.nodes = comparison.target.size();
  for (std::string_view above = comparison.options.into; above != state::kRootPath;) {
    above = state::parent_path(above);
    effects_.nodes -= comparison.target.count(above);
  }
}

bool Brake::run(Budget& budget) {
  for (; next_ != comparison_.differences.end(); ++next_) {
    if (budget.is_spent()) return false;
    const auto& [path, copy] = *next_;
    count(comparison_, path, copy, effects_);
    budget.spend(cost::kUpdate + (copy ? cost_of(copy->data, {}) : 0));
  }
  return true;
}

Trouble Brake::reason_to_hold() const {
  const bool is_equal = effects_.created + effects_.overwritten + effects_.deleted == 0;
  // Even if another cell has equal data now, the mirror would pass on its later deletions.
  if (is_equal && !may_be_another_cell(comparison_.shown, comparison_.found)) return {};
  const std::string doubt = doubt_of(comparison_, effects_);
  if (doubt.empty()) return {};
  return Trouble::held(
      fmt::format("resynchronizing the mirror would delete {} of {} nodes, overwrite {} and create {}; {}",
                  effects_.deleted, effects_.nodes, effects_.overwritten, effects_.created, doubt));
}

const Origin* ring_through(const std::vector<Origin>& origins, std::string_view into,
                           const subtree::TreeNodes& target) {
  const auto found = std::ranges::find_if(origins, [&](const Origin& origin) {
    const auto node = target.find(origin.path);
    return overlap(origin.path, into) && node != target.end() && node->second.created == origin.created &&
           node->second.created_ms == origin.created_ms;
  });
  return found == origins.end() ? nullptr : &*found;
}

}  // namespace conclave::mirror
