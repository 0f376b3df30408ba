// The figures of a server at one moment, for monitoring. Taken on the loop, in microseconds whatever the tree,
// the sessions and the connections number, and read on other threads.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "frontend/zookeeper/server.h"
#include "frontend/zookeeper/server_mode.h"
#include "replica/replica_port.h"
#include "server/http/history.h"
#include "server/part.h"

namespace conclave::server {

struct Figures {
  replica::Status replica;
  wire::admin::ReplicaStatus status;
  bool serving = false;
  frontend::zookeeper::ServerMode mode = frontend::zookeeper::ServerMode::standalone;
  Duration uptime{0};

  frontend::zookeeper::ServerStatistics clients;
  TimeSummary reads, updates;
  uint64_t connections = 0;
  uint64_t local_sessions = 0;
  uint64_t watches = 0;
  uint64_t watching_connections = 0;
  uint64_t watched_paths = 0;

  uint64_t nodes = 0;
  uint64_t ephemerals = 0;
  uint64_t data_bytes = 0;
  uint64_t digest = 0;  // at replica.zxid
  std::string members;  // as /zookeeper/config has them

  std::vector<PartFigures> parts;
  std::vector<process::Metric> exported;
  std::shared_ptr<const std::string> tenant_metrics;  // in Prometheus' text format; it may be null
  History::Counts history;

  // Returns the figure of a part by its name, or 0.
  uint64_t of_part(std::string_view name) const;
};

// Sets `parts` and `status`, which need all parts of the server.
using CompleteFigures = std::function<void(Figures*)>;

// Loop thread only; `now` is that of the clock that the replica has.
Figures take_figures(const replica::ReplicaPort& replica, const frontend::zookeeper::Server& clients,
                     const frontend::zookeeper::Settings& settings, Instant now);

}  // namespace conclave::server
