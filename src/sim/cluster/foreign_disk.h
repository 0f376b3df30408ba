// The disk of a replica of another cell that has the same name and engine as the simulated one, and the check that a
// replica with such a disk never joins.
#pragma once

#include <vector>

#include "env/world.h"
#include "replica/options.h"
#include "replica/replica_port.h"
#include "sim/cluster/findings.h"

namespace conclave::sim {

// Fills the empty disk of `env` for the full replica `options.consensus.self`. Its cell has the voters `members`, an
// empty tree, and a ballot that is either below or above those of the simulated cell.
void make_foreign_disk(const env::World& env, const replica::Options& options, const std::vector<ReplicaId>& members);

// No other replica of the foreign cell exists, so any master that this one knows was elected with our replicas.
class ForeignWatch final : public replica::ReplicaObserver {
 public:
  ForeignWatch(ReplicaId id, Findings& findings) : id_(id), findings_(findings) {}

  void on_applied(const state::Applied& /*applied*/) override {}
  void on_state_replaced() override {}
  void on_serving_changed(bool /*serving*/) override {}
  void on_master_known(bool known) override;

 private:
  const ReplicaId id_;
  Findings& findings_;
};

}  // namespace conclave::sim
