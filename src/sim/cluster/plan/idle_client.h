// Plans in which a ZooKeeper client stays at a replica that is cut off.
#pragma once

#include <algorithm>

#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

// Adds clients that only keep their sessions, and a partition that outlasts the session timeout. The replicas serve
// without a master for as long as a common zoo.cfg says. Busy clients would soon wait for a write at such a replica,
// and leave it by themselves.
inline Plan with_idle_clients(Plan plan) {
  plan.idle_clients = 2;
  plan.clients += plan.idle_clients;
  plan.patience = Duration::seconds(20);
  const Fault partition{.at = plan.safety / 2,
                        .kind = FaultKind::partition,
                        .lasting = plan.session_timeout + Duration::seconds(2),
                        .choice = static_cast<uint64_t>(plan.seed) | 1};
  plan.faults.insert(std::ranges::upper_bound(plan.faults, partition.at, {}, &Fault::at), partition);
  return plan;
}

}  // namespace conclave::sim
