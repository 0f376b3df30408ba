// What the front end needs of the server around it. References and pointers outlive the front end.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <string>

#include "env/clock.h"
#include "env/entropy.h"
#include "env/executor.h"
#include "replica/replica_port.h"
#include "security/audit/log.h"
#include "security/login/password_hash.h"
#include "security/tenants/tenants.h"

namespace conclave::frontend::etcd {

struct Context {
  const env::Clock& clock;
  env::Executor& executor;
  env::Entropy& entropy;
  replica::ReplicaPort& replica;
  env::Worker* password_worker = nullptr;  // null: no password can be set or checked
  login::Cost password_cost = {};
  audit::Log* audit_log = nullptr;  // null: nothing is recorded
  // The evaluator's present limit, for the alarm.
  std::function<uint64_t()> state_bytes_max = [] { return std::numeric_limits<uint64_t>::max(); };
  std::function<Result<>(ReplicaId)> hand_over = nullptr;  // of the mastership; null: not offered
  std::function<std::string()> metrics = nullptr;          // in the format of Prometheus; null: not offered
  // Returns the text of health::readiness_of() if the replica is not ready, and otherwise an empty text.
  std::function<std::string()> why_not_ready = [] { return std::string(); };
  const tenants::Tenants* tenants = nullptr;  // null without a tenants file
  // Returns whether state_bytes_max() follows from the free disk space rather than the memory.
  std::function<bool()> is_limited_by_disk = [] { return false; };
};

}  // namespace conclave::frontend::etcd
