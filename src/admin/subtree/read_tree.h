// Nodes of a cell at one moment, or as near to that as it lets us come.
#pragma once

#include "admin/subtree/session.h"
#include "base/result.h"
#include "client/subtree/reader.h"

namespace conclave::cli {

using subtree::is_lost;
using subtree::ReadOrder;
using subtree::TreeNode;
using subtree::TreeNodes;

struct TreeState {
  TreeNodes nodes;     // `ephemeral` is set only for nodes that are not subtree::is_lasting()
  bool exact = false;  // as they were at the transaction `last`; otherwise each at some time between both
  Zxid first;
  Zxid last;
};

inline constexpr int kAttemptsMax = 5;

// Says on standard error how far it is when it takes long, and begins anew when the connection is lost. Errors: those
// of SubtreeSession::open, `unavailable` when it was lost each time.
Result<TreeState> read_tree(const SubtreeServers& servers, const ReadOrder& order);

}  // namespace conclave::cli
