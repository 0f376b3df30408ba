#include "sim/cluster/foreign_disk.h"

#include "admin/backup/core/new_cell.h"
#include "base/assert.h"
#include "base/random.h"

namespace conclave::sim {

void make_foreign_disk(const env::World& env, const replica::Options& options, const std::vector<ReplicaId>& members) {
  Random random(env.entropy.u64());
  state::Service service;
  auto cell = backup::begin_incarnation(service, {.index = Index(random.below(200))}, {},
                                        consensus::number_of(options.engine), members, env.clock, env.entropy);
  CONCLAVE_ASSERT(cell.has_value());
  cell->at.cell = options.cell;
  if (random.chance(1, 2)) cell->at.ballot.round = 1;
  const auto written = backup::make_data_directory(env.files, *cell, options.consensus.self, service, env.clock, {});
  CONCLAVE_ASSERT(written.has_value());
}

void ForeignWatch::on_master_known(bool known) {
  if (known) findings_.add("identity", "replica " + to_string(id_) + " has joined with the disk of another cell");
}

}  // namespace conclave::sim
