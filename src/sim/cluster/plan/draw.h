// A plan from a seed. Swarm testing: each seed switches each kind of fault off with a chance of one half, and draws the
// size of the cell, its settings, its load and the pace of the faults anew, so that many different corners are visited
// rather than one average (Groce et al., ISSTA 2012).
#pragma once

#include <cstdint>

#include "sim/cluster/plan/plan.h"

namespace conclave::sim {

enum class Profile : uint8_t {
  swarm,      // everything is drawn
  locks,      // drawn as well: mostly clients of the lock service
  proxies,    // the same, with proxies between them and the cell
  members,    // drawn as well: the members of the cell change all the time
  meetings,   // things meet: thresholds are equal, faults strike in pairs and twice, and the cell has to answer in time
  busy,       // drawn as well: processes and disks stand still for parts of a second, and nothing else happens
  disasters,  // drawn as well: most disks are lost, or all, and another incarnation of the cell goes on
  transactions,  // drawn as well: several cells keep the decisions of transactions over several databases
  tenants,       // as swarm or locks, with clients that ask for more than their tenant may
  digests,       // as swarm, and the states of replicas become wrong
  keys,          // as swarm or disasters, with clients of the etcd v3 API
  bulk,          // as keys, with large states, and bounds on the length of turns and on memory
  archives,      // as swarm, members or disasters, while the log is archived
  repair,        // as swarm, with spares and automatic repair, under long outages and lost disks
  health,        // the settings that ship, under faults of disks and links that never heal
  readiness,     // the same settings, with an operator who acts on the health checks
  links,         // slow links with large writes or a replica that catches up, or swarm with bad links and names
  standard,      // five replicas with the settings that ship; faults are drawn. For measuring speed
};

// `safety`: how long the phase with faults lasts.
Plan draw_plan(uint64_t seed, Profile profile, Duration safety);

}  // namespace conclave::sim
