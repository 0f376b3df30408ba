// Sends the keys and leases of this replica as a snapshot file that etcd can restore
// (docs/internals/formats/etcd_files.md). Loop thread only.
#pragma once

#include "frontend/etcd/calls/long_answers.h"

namespace conclave::frontend::etcd {

// Like etcd's, it needs no quorum. The caller must have the role root.
void send_snapshot(Cell& cell, LongAnswers& long_answers, const CallPtr& call);

}  // namespace conclave::frontend::etcd
