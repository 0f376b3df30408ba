// Groups in access lists. An entry of the scheme `aclfile` names a file of the cell that holds the node, so it means
// something else in another cell. Pure.
#pragma once

#include <string>
#include <string_view>

namespace conclave::subtree {

inline constexpr std::string_view kGroupScheme = "aclfile";

inline std::string group_path(std::string_view name) {
  return std::string("/acl/").append(name);
}

}  // namespace conclave::subtree
