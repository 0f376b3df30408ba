// State shared by the connections of one server. Loop thread only; outlives them all.
#pragma once

#include <algorithm>

#include "base/alive.h"
#include "base/bytes.h"
#include "env/clients/client_buffers.h"
#include "env/clock.h"
#include "env/entropy.h"
#include "env/executor.h"
#include "frontend/zookeeper/answers/long_reads.h"
#include "frontend/zookeeper/local_sessions.h"
#include "frontend/zookeeper/refusal_log.h"
#include "frontend/zookeeper/settings.h"
#include "frontend/zookeeper/statistics.h"
#include "frontend/zookeeper/watches/delivery.h"
#include "frontend/zookeeper/watches/followers.h"
#include "frontend/zookeeper/watches/watch_manager.h"
#include "replica/replica_port.h"

namespace conclave::frontend::zookeeper {

// The total is never less than what the other limits allow a single connection.
inline env::ClientLimits buffer_limits(const Limits& limits) {
  return {.request_bytes_max = limits.outstanding_bytes_in_all_max,
          .unsent_bytes_max =
              std::max(limits.long_answers_bytes_max, limits.unsent_bytes_max + 2 * limits.frame_bytes_max)};
}

struct Hub {
  env::Clock& clock;
  env::Executor& executor;
  env::Entropy& entropy;
  replica::ReplicaPort& replica;
  Settings settings;  // Only Server::continue_in_cell() changes them.
  Delivery::Host& delivery_host;
  env::Jobs& jobs = executor.jobs();
  env::ClientBuffers buffers{clock, executor, buffer_limits(settings.limits)};
  env::Reservation watch_memory{executor.memory(), env::Use::watches};
  env::Reservation identity_memory{executor.memory(), env::Use::connections};
  WatchManager watches{settings.limits.watches, &watch_memory};
  Delivery delivery{executor, watches, delivery_host};
  Followers followers{};
  ServerStatistics statistics{};
  RequestTimes request_times{};
  metrics::CallTable calls = new_call_table();
  LongReads long_reads{executor};
  LocalSessions local_sessions{executor.memory()};
  RefusalLog refusals{};
  Alive alive{};
  uint64_t confirmed_batch = 0;                   // of heartbeats (ReplicaPort::touch)
  std::vector<SessionId> unconfirmed_sessions{};  // The master has ignored their heartbeats. The list is sorted.
  size_t throttled_bytes = 0;                     // of the requests that wait for their tenants
  bool leads = false;                             // this replica is the master
  int64_t trace_mask = 306;                       // as stmk says, and before that as ZooKeeper's; nothing goes by it

  // The identities that access lists are checked against when a client reads.
  const state::Identities& rights_of(const state::Identities& client) const {
    return settings.skip_acl ? state::super_identities() : client;
  }
  const state::Identities& rights_of(state::Identities&&) const = delete;
};

}  // namespace conclave::frontend::zookeeper
