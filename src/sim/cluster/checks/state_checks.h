// Replicas are alike: after each transaction the digest of every replica's whole state is compared with what the others
// had after the same one (B51, S1), and what a replica applied with what the log says takes effect (S2).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>

#include "sim/cluster/clients/log_recorder.h"
#include "sim/cluster/findings.h"

namespace conclave::replica {
class ReplicaPort;
}
namespace conclave::state {
class Service;
}

namespace conclave::sim {

class StateChecks {
 public:
  StateChecks(const LogRecorder& log, Findings& findings) : log_(log), findings_(findings) {}

  // Watches one life of a replica (state_seat.h). The observer must outlive the replica.
  class Seat;
  std::unique_ptr<Seat> watch(ReplicaId replica);

  // The replicas that were seen with a misapplied state (wrong_states.h), which is not compared.
  const std::set<ReplicaId>& misapplied() const { return misapplied_; }
  uint64_t compared() const { return compared_; }
  // Of the state after this transaction; nullopt: no replica had it.
  std::optional<uint64_t> digest_at(Zxid zxid) const {
    const auto known = digests_.find(zxid);
    return known == digests_.end() ? std::nullopt : std::optional(known->second);
  }

 private:
  void check(ReplicaId replica, const state::Service& state, const char* when);
  // Of a replica that has begun to heal.
  void check_reason(ReplicaId id, const replica::ReplicaPort& replica);

  const LogRecorder& log_;
  Findings& findings_;
  std::map<Zxid, uint64_t> digests_;
  uint64_t compared_ = 0;
  std::set<ReplicaId> misapplied_;
};

}  // namespace conclave::sim
