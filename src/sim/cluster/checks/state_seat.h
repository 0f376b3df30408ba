// Where StateChecks watches one life of a replica from.
#pragma once

#include "replica/replica_port.h"
#include "sim/cluster/checks/state_checks.h"

namespace conclave::sim {

class StateChecks::Seat final : public replica::ReplicaObserver {
 public:
  Seat(StateChecks& checks, ReplicaId id) : checks_(checks), id_(id) {}

  // The state as it was recovered.
  void attach(const replica::ReplicaPort& replica) {
    replica_ = &replica;
    checks_.check(id_, replica.state(), "after recovery");
  }
  void on_applied(const state::Applied&) override { checks_.check(id_, replica_->state(), "after applying"); }
  void on_state_replaced() override { checks_.check(id_, replica_->state(), "after a snapshot of a peer"); }
  void on_serving_changed(bool) override {
    const bool heals =
        replica_->healing() && replica_->status().digests.verdict == replica::DigestStatus::Verdict::healing;
    if (heals) checks_.check_reason(id_, *replica_);
  }

 private:
  StateChecks& checks_;
  ReplicaId id_;
  const replica::ReplicaPort* replica_ = nullptr;
};

}  // namespace conclave::sim
