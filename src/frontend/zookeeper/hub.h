// State shared by the connections of one server. Loop thread only; outlives them all.
#pragma once

#include "base/bytes.h"
#include "env/clock.h"
#include "env/entropy.h"
#include "env/executor.h"
#include "frontend/zookeeper/local_sessions.h"
#include "frontend/zookeeper/long_answers.h"
#include "frontend/zookeeper/refusal_log.h"
#include "frontend/zookeeper/settings.h"
#include "frontend/zookeeper/statistics.h"
#include "frontend/zookeeper/watches/followers.h"
#include "frontend/zookeeper/watches/watch_manager.h"
#include "replica/replica_port.h"

namespace conclave::frontend::zookeeper {

struct Hub {
  env::Clock& clock;
  env::Executor& executor;
  env::Entropy& entropy;
  replica::ReplicaPort& replica;
  const Settings settings;
  WatchManager watches{settings.limits.watches};
  Followers followers{};
  ServerStatistics statistics{};
  RequestTimes request_times{};
  LongAnswers long_answers{};
  LocalSessions local_sessions{};
  RefusalLog refusals{};
  size_t outstanding_bytes = 0;  // of the unanswered requests of all connections
  bool leads = false;            // this replica is the master
  int64_t trace_mask = 306;      // as stmk says, and before that as ZooKeeper's; nothing goes by it

  // The identities that access lists are checked against when a client reads.
  const state::Identities& rights_of(const state::Identities& client) const {
    return settings.skip_acl ? state::super_identities() : client;
  }
};

}  // namespace conclave::frontend::zookeeper
