// The mirrors of a cell as `conclave mirror status` shows them. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/subtree/nodes.h"
#include "services/mirror/core/record.h"

namespace conclave::cli {

struct ListedMirror {
  std::string path;  // of the copy
  mirror::Record record;
  std::optional<std::string> writer;  // nothing: no process has the lock

  // following, starting, copying, waiting, held or stopped.
  std::string_view state() const;
};

// `nodes`: the directory of mirrors with all below it. Nodes that are no records are left out.
std::vector<ListedMirror> list_mirrors(const subtree::TreeNodes& nodes);

std::string mirrors_text(const std::vector<ListedMirror>& mirrors);
std::string mirrors_json(const std::vector<ListedMirror>& mirrors);

}  // namespace conclave::cli
