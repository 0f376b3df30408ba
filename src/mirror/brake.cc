#include "mirror/brake.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/plant.h"
#include "state/tree/path.h"

namespace conclave::mirror {
namespace {

constexpr size_t kFew = 10;  // so many nodes may always be deleted

struct Effects {
  size_t nodes = 0;  // of the copy
  size_t created = 0;
  size_t overwritten = 0;
  size_t deleted = 0;
  size_t ephemeral = 0;  // of the deleted nodes: the source still has them
  bool loses_data = false;
  std::string_view unexplained;  // a node that differs although the source has not changed it
};

// The nearest node above that the source has must have lost a child since, or be new itself.
bool was_deleted_since(std::string_view path, Zxid since, const subtree::TreeNodes& source) {
  while (path != state::kRootPath) {
    path = state::parent_path(path);
    if (const auto above = source.find(path); above != source.end()) return above->second.children_changed > since;
  }
  return false;
}

Effects effects_of(const Comparison& c) {
  Effects effects;
  const Options& options = c.options;
  // Releases without an identity do not mark the ephemeral nodes of the lock service, which then look like new nodes.
  const bool is_earlier_release = c.shown.cell_uid != CellUid() && c.found.cell_uid == CellUid();
  for (const auto& [path, node] : c.target) effects.nodes += state::within(path, options.into) ? 1 : 0;
  for (const auto& [path, copy] : c.differences) {
    const std::string original = moved(path, options.into, options.path);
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
      effects.loses_data |= !there->second.data.empty();
      is_explained = copy->written > c.shown.zxid;
    }
    // Whether an ephemeral node of the lock service is copied depends on its children, and on the source's release.
    if (const auto node = c.source.find(original); node != c.source.end() && node->second.ephemeral) {
      effects.ephemeral += copy ? 0 : 1;
      continue;
    }
    if (!is_explained && effects.unexplained.empty()) effects.unexplained = path;
  }
  return effects;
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
    return effects.loses_data ? fmt::format("the target has data of its own in {}", c.options.into) : "";
  }
  if (!c.shown.origins.empty() && c.shown.origins.front() != c.found.origins.front()) {
    return "the source's subtree is not the one that was copied: it was made anew, or is in another cell";
  }
  if (!CONCLAVE_PLANT(mirror_follows_a_restore)) {
    if (c.shown.cell != CellId() && c.found.cell != CellId() && c.shown.cell != c.found.cell) {
      return "the source was restored from a backup";
    }
    if (are_different_cells(c.shown.cell_uid, c.found.cell_uid)) {
      return "the source is another cell with the same name";
    }
    if (c.found.zxid < c.shown.zxid) return "the source is older than the copy";
    if (!c.shown.origins.empty() && !effects.unexplained.empty()) {
      return fmt::format("the source was restored, or somebody has written to the copy: {} differs without a change",
                         effects.unexplained);
    }
  }
  const size_t gone = effects.deleted - effects.ephemeral;
  const bool are_many = gone > kFew && gone * 100 > effects.nodes * c.options.deleted_percent_max;
  return are_many ? fmt::format("the source lacks more than {} % of the nodes", c.options.deleted_percent_max) : "";
}

}  // namespace

Trouble reason_to_hold(const Comparison& comparison) {
  const Effects effects = effects_of(comparison);
  const bool is_equal = effects.created + effects.overwritten + effects.deleted == 0;
  // Even if another cell has equal data now, the mirror would pass on its later deletions.
  if (is_equal && !may_be_another_cell(comparison.shown, comparison.found)) return {};
  const std::string doubt = doubt_of(comparison, effects);
  if (doubt.empty()) return {};
  return Trouble::held(fmt::format("would delete {} of {} nodes, overwrite {} and create {}; {}", effects.deleted,
                                   effects.nodes, effects.overwritten, effects.created, doubt));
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
