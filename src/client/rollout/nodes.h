// Small helpers for the nodes of a directory of releases. Pure.
#pragma once

#include <fmt/format.h>
#include <string>
#include <string_view>

#include "client/chubby/types.h"

namespace conclave::rollout {

// "/releases/web/4711" of "/releases/web" or "/releases/web/", and "4711".
inline std::string node_in(std::string_view directory, std::string_view name) {
  while (directory.ends_with('/')) directory.remove_suffix(1);
  return fmt::format("{}/{}", directory, name);
}

// Changes with every write of a file, also if the file was deleted and created again.
inline std::string revision_of(const chubby::Stat& stat) {
  return fmt::format("{}.{}", stat.instance, stat.content_generation);
}

inline bool is_gone(const chubby::CallError& error) {
  return error.code == chubby::CallCode::no_node || error.code == chubby::CallCode::handle_invalid;
}

}  // namespace conclave::rollout
