#include "sim/cluster/run_figures.h"

#include "sim/cluster/keys/crowd.h"

namespace conclave::sim {

RunFigures figures_of(Cell& cell, const Nemesis& nemesis) {
  return {.engine_steps = cell.engine_checks().steps(),
          .digests_compared = cell.state_checks().compared(),
          .answered = cell.recorder().answered(),
          .transactions = cell.log().log().size() - cell.log().given(),
          .skipped_by_primary_order = cell.log().skipped(),
          .recoveries = cell.recoveries(),
          .masters = cell.engine_checks().masters(),
          .memberships = cell.membership().version - 1,
          .witnesses = static_cast<uint64_t>(cell.plan().witnesses + cell.plan().spare_witnesses),
          .faults_left_out = nemesis.left_out(),
          .locks = cell.lock_crowd().figures(),
          .keys = cell.key_crowd() != nullptr ? cell.key_crowd()->take_figures() : KeyFigures(),
          .killed_at_steps = nemesis.killed_at_steps(),
          .struck = nemesis.struck()};
}

void add(RunFigures& total, const RunFigures& more) {
  total.simulated = total.simulated + more.simulated;
  for (uint64_t RunFigures::* number : kRunNumbers) total.*number += more.*number;
  for (uint64_t LockFigures::* number : kLockNumbers) total.locks.*number += more.locks.*number;
  for (const auto number : kKeyNumbers) total.keys.*number += more.keys.*number;
  for (const auto number : kTransferNumbers) total.transfers.*number += more.transfers.*number;
  for (size_t step = 0; step < total.killed_at_steps.size(); ++step) {
    total.killed_at_steps[step] += more.killed_at_steps[step];
  }
  check::raise_to(total.most, more.most);
  for (size_t kind = 0; kind < total.struck.size(); ++kind) {
    for (size_t phase = 0; phase < kPhases; ++phase) total.struck[kind][phase] += more.struck[kind][phase];
  }
  for (const auto& [point, count] : more.points) {
    total.points[point].passed += count.passed;
    total.points[point].fired += count.fired;
  }
}

}  // namespace conclave::sim
