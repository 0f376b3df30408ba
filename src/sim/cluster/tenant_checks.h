// Plans with a tenant: its rate holds at each replica (N1 of src/security/tenants), and what is counted for it is what
// the replica has (N3). That its requests keep their order and its sessions live is for the other checkers.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "base/ids.h"
#include "base/time.h"
#include "sim/cluster/plan/plan.h"

namespace conclave::tenants {
class Tenants;
}

namespace conclave::sim {

class Cell;

// For one life of a replica; null: the plan has none.
std::shared_ptr<const tenants::Tenants> tenants_of(const Plan& plan);

class TenantChecks {
 public:
  explicit TenantChecks(Cell& cell) : cell_(cell) {}

  // REQUIRES: the replica is up.
  void observe(ReplicaId id);

 private:
  struct Sample {
    Instant at;
    uint64_t operations = 0;
  };

  Cell& cell_;
  std::map<std::pair<ReplicaId, uint64_t>, Sample> first_;  // of each life of each replica
};

}  // namespace conclave::sim
