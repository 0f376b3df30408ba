#include "sim/cluster/witness_checks.h"

#include <algorithm>
#include <fmt/format.h>

#include "replica/replica.h"

namespace conclave::sim {

void check_witnesses(Cell& cell) {
  for (const ReplicaId id : cell.replicas()) {
    if (!cell.is_witness(id) || !cell.up(id)) continue;
    const replica::Replica& witness = cell.at(id);
    const auto complain = [&](const char* what) {
      cell.findings().add("state", fmt::format("witness {} {}", id.value, what));
    };
    if (witness.serving()) complain("serves clients");
    if (witness.role().role == consensus::Role::master) complain("is the master");
    if (witness.state().last_zxid() != Zxid()) complain("has a tree");
  }
}

bool waits_for_full_replica(Cell& cell) {
  if (cell.plan().witnesses + cell.plan().spare_witnesses == 0) return false;
  Index forgotten, known;
  for (const ReplicaId id : cell.replicas()) {
    if (!cell.up(id)) continue;
    const consensus::EngineStatus engine = cell.at(id).figures().engine;
    if (cell.is_witness(id)) {
      forgotten = std::max(forgotten, engine.first_in_memory.prev());
    } else if (cell.has_vote(id, cell.membership())) {
      known = std::max(known, engine.committed);
    }
  }
  return known < forgotten;
}

bool witness_says_why(Cell& cell) {
  return std::ranges::any_of(cell.replicas(), [&](ReplicaId id) {
    if (!cell.is_witness(id) || !cell.up(id)) return false;
    const replica::Status status = cell.at(id).status();
    return !status.outside && !status.waits_for.empty();
  });
}

}  // namespace conclave::sim
