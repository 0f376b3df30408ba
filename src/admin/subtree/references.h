// What a subtree depends on and does not contain: the groups that its access lists name, and the children of its spread
// directories. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "admin/subtree/plan.h"
#include "client/subtree/nodes.h"

namespace conclave::cli {

// Adds the paths of the files of the groups that the access list names.
void add_group_files(const client::Acl& acl, std::set<std::string>* paths);
// Returns the files of the groups that the import's new access lists name, except those that `wanted` contains.
std::set<std::string> groups_needed(const ImportPlan& plan, const subtree::FileNodes& wanted);

// Returns the directory in which each cell keeps its children of the spread directory with this marker.
std::string part_of(std::string_view marker);
// Returns a sentence for each marker that the import would create, change or delete without the cell's part.
std::vector<std::string> broken_spread_directories(const ImportPlan& plan, const subtree::FileNodes& wanted,
                                                   const TreeNodes& there);

}  // namespace conclave::cli
