#include "admin/subtree/references.h"

#include <fmt/format.h>

#include "base/codec/text.h"
#include "base/printing/printable.h"
#include "client/chubby/cells/marker.h"
#include "client/subtree/groups.h"

namespace conclave::cli {

void add_group_files(const client::Acl& acl, std::set<std::string>* paths) {
  for (const client::AclEntry& entry : acl) {
    if (entry.scheme == subtree::kGroupScheme) paths->insert(subtree::group_path(entry.id));
  }
}

std::set<std::string> groups_needed(const ImportPlan& plan, const subtree::FileNodes& wanted) {
  std::set<std::string> paths;
  for (const AclChange& change : plan.acls) add_group_files(*change.acl, &paths);
  for (const ImportStep& step : plan.steps) {
    if (step.kind == ImportStep::Kind::create) add_group_files(step.node->acl, &paths);
  }
  std::erase_if(paths, [&](const std::string& path) { return wanted.contains(path); });
  return paths;
}

std::string part_of(std::string_view marker) {
  take_line(&marker);
  std::string_view id = take_line(&marker);
  take_until(' ', &id);
  return fmt::format("{}/{}", chubby::kPartsDirectory, id);
}

std::vector<std::string> broken_spread_directories(const ImportPlan& plan, const subtree::FileNodes& wanted,
                                                   const TreeNodes& there) {
  std::vector<std::string> out;
  for (const ImportStep& step : plan.steps) {
    if (step.kind == ImportStep::Kind::pass_numbers) continue;
    if (const auto old = there.find(step.path); old != there.end() && old->second.is_marker) {
      out.push_back(fmt::format("{} is a spread (sharded) directory: the import would make its children unreachable",
                                printable(step.path)));
    } else if (step.node != nullptr && chubby::is_marker(step.node->data) &&
               !wanted.contains(part_of(step.node->data))) {
      out.push_back(fmt::format("{} is a spread (sharded) directory, but the file does not contain its children ({})",
                                printable(step.path), printable(part_of(step.node->data))));
    }
  }
  return out;
}

}  // namespace conclave::cli
