// The load that the API servers of a large Kubernetes cluster put on their store, for `./dev bench kubernetes`.
#pragma once

#include "measure/keys_load/load.h"

namespace conclave::measure::keys_load {

// Prints a line of JSON after each of three phases:
//   fill    creates the node leases and the objects, and opens a watch on each prefix.
//   leases  updates only node leases, for `warm_up`.
//   mixed   also updates objects, compacts, and lists all keys once, for `measured`.
// It counts failed updates, and gives up if a response or an event is wrong or missing.
void run_kubernetes(os::World& world, const Options& options);

}  // namespace conclave::measure::keys_load
