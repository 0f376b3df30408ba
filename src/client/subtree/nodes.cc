#include "client/subtree/nodes.h"

namespace conclave::subtree {

bool is_lasting(const TreeNodes& nodes, std::string_view path) {
  const auto node = nodes.find(path);
  if (node == nodes.end()) return false;
  if (!node->second.ephemeral) return true;
  const std::string prefix = std::string(path) + '/';
  for (auto below = nodes.lower_bound(prefix); below != nodes.end() && below->first.starts_with(prefix); ++below) {
    if (!below->second.ephemeral) return true;
  }
  return false;
}

}  // namespace conclave::subtree
