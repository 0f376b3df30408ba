// Names of nodes as programs write them (CH-20), and the paths of the tree that the cell knows. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/chubby/types.h"

namespace conclave::chubby {

struct Name {
  std::string cell;  // that it must be one of; empty: whichever
  std::string path;  // "/svc/leader"
  friend bool operator==(const Name&, const Name&) = default;
};

// "/ls/<cell>/<path>" or "/<path>". Errors: bad_argument.
Outcome<Name> parse_name(std::string_view name);
// The path of `relative` ("leader", "shards/7") below `parent`. Errors: bad_argument.
Outcome<std::string> path_below(std::string_view parent, std::string_view relative);
// The path of its directory. REQUIRES: `path` is valid.
std::string parent_path(std::string_view path);

// The order in which all clients take several locks, so that they cannot deadlock: that of the bytes of their paths.
// Each node once, exclusive if one of its names asks for that; each with its mode. Errors: bad_argument, wrong_cell for
// names of two cells. `home`: the first cell of a client of several; then locks of one path are ordered by their cells.
Outcome<std::vector<LockName>> in_lock_order(const std::vector<LockName>& locks, LockMode otherwise,
                                             std::string_view home = {});

}  // namespace conclave::chubby
