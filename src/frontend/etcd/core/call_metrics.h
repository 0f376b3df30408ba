// What the calls of the etcd API have done since the start, with etcd's labels and buckets. Loop thread only.
#pragma once

#include <cstdint>
#include <vector>

#include "base/metrics/call_table.h"
#include "env/clock.h"
#include "wire/etcd/methods.h"
#include "wire/etcd/status.h"

namespace conclave::frontend::etcd {

// gRPC's code for a call that its client has given up. The server never sends it.
inline constexpr wire::etcd::StatusCode kCanceled{1};

struct CallMetrics {
  explicit CallMetrics(const env::Clock& its_clock);

  void on_started(wire::etcd::Method method) { ++started[handled.methods().index_of(method)]; }
  // A proposal has failed if its client got no verdict from the master. A refusal is a verdict.
  void on_proposal_ended(wire::etcd::StatusCode code) {
    using enum wire::etcd::StatusCode;
    --proposals_pending;
    if (code == unavailable || code == deadline_exceeded || code == kCanceled) ++proposals_failed;
  }

  const env::Clock& clock;
  metrics::CallTable handled;
  std::vector<uint64_t> started;  // It has the same indexes as the methods of `handled`.
  uint64_t received_bytes = 0;
  uint64_t sent_bytes = 0;
  uint64_t proposals_pending = 0;
  uint64_t proposals_failed = 0;
};

}  // namespace conclave::frontend::etcd
