// Carries out the steps of core/agreement.h: it answers and polls the other members at their peer URLs, builds the
// state and writes the fence. The client port stays closed meanwhile, and the metrics URLs say what the member waits
// for.
#pragma once

#include <optional>

#include "process/process.h"
#include "server/configuration.h"
#include "services/etcd/directory.h"
#include "services/etcd/etcd_data.h"

namespace conclave::takeover {

struct Arrival {
  Report report;
  std::optional<Record> record;  // from an earlier attempt
  std::optional<Record> former;  // of the replica that was rolled back
  bool is_joining = false;
};

// Runs the loop until this member may start as a replica, and returns its record. If that says so, `data` has the first
// state. It returns nothing after SIGINT or SIGTERM. REQUIRES: the process was started without peers.
Result<std::optional<Record>> meet(process::Process& process, const server::Configuration& configuration,
                                   const Directory& directory, EtcdData& data, Arrival arrival);

// Returns the memory limit for the first state.
inline uint64_t state_bytes_max(const server::Configuration& configuration) {
  return configuration.memory.tree_bytes_max == 0 ? UINT64_MAX : configuration.memory.tree_bytes_max;
}

// Returns the HTTP response with a report.
Bytes response_with(const Report& report);

}  // namespace conclave::takeover
