// What a follower is sent of one transaction, as bytes. Pure.
#pragma once

#include "base/bytes.h"
#include "frontend/zookeeper/watches/followers.h"

namespace conclave::frontend::zookeeper {

// The nodes as they are in `state`, which has just applied the transaction. It tells `who` no more than reads would:
// only the path of a node that they may not read, and nothing if they may not list its parent either. Empty: nothing is
// left to tell.
Bytes changes_frame(const ChangedPaths& changed, const state::Service& state, const state::Identities& who,
                    bool marks_ephemerals);

}  // namespace conclave::frontend::zookeeper
