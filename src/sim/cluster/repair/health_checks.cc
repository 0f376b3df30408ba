#include "sim/cluster/repair/health_checks.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>
#include <utility>

#include "base/probe.h"
#include "health/problems.h"
#include "replica/replica.h"
#include "replica/vitals/report.h"
#include "sim/cluster/clients/client_program.h"
#include "sim/cluster/witness_checks.h"

namespace conclave::sim {

std::optional<health::Cause> disk_fault_of(Cell& cell, ReplicaId id) {
  Disk& disk = cell.world().host(id).disk();
  if (disk.stalled() || disk.options().sync_time_min > Duration::seconds(1)) return health::Cause::disk_stalled;
  return disk.free_bytes() == 0 ? std::optional(health::Cause::disk_full) : std::nullopt;
}

void HealthChecks::observe() {
  if (!cell_.plan().health_checks) return;
  const Instant now = cell_.world().now();
  if (std::exchange(changes_, nemesis_.changes()) != nemesis_.changes()) next_check_ = now + Duration::seconds(15);
  committed_.sample(now, cell_.engine_checks().committed());
  if (now < next_check_) return;
  next_check_ = now + Duration::seconds(1);
  if (!has_healthy_majority() || waits_for_full_replica(cell_)) return;
  CONCLAVE_PROBE("health.checked");
  check_progress();
  check_diagnosis();
}

bool HealthChecks::are_connected(ReplicaId one, ReplicaId other) const {
  const auto reaches = [this](ReplicaId from, ReplicaId to) {
    return cell_.up(from) && !cell_.world().host(from).paused() && !cell_.world().is_cut(from.value, to.value);
  };
  return reaches(one, other) && reaches(other, one);
}

bool HealthChecks::is_isolated(ReplicaId id) const {
  return std::ranges::none_of(cell_.replicas(),
                              [&](ReplicaId other) { return other != id && are_connected(id, other); });
}

bool HealthChecks::has_healthy_majority() const {
  return std::ranges::any_of(cell_.membership().voters(), [this](ReplicaId master) {
    consensus::ReplicaSet helpers;
    for (const ReplicaId id : cell_.replicas())
      helpers.set(id.value, are_connected(master, id) && !disk_fault_of(cell_, id));
    return helpers.test(master.value) && !cell_.is_witness(master) &&
           consensus::Quorum(cell_.membership()).reached(helpers);
  });
}

void HealthChecks::check_progress() {
  const auto report = [this](std::string what) { cell_.findings().add("progress", std::move(what)); };
  for (uint32_t number = 0; number < cell_.clients(); ++number) {
    if (!cell_.client_host(number).running()) continue;
    const Duration waited = cell_.world().now() - cell_.client(number).last_progress();
    if (waited > Duration::seconds(15))
      report(fmt::format("client {} has completed no write for {}", number, to_text(waited)));
  }
  for (const ReplicaId id : cell_.replicas()) {
    if (!cell_.up(id) || cell_.is_witness(id) || !disk_fault_of(cell_, id)) continue;
    if (cell_.at(id).serving() && cell_.at(id).status().applied < committed_.get()) {
      report(fmt::format("replica {} serves clients although its disk has failed and its data is stale", id.value));
    }
    if (cell_.plan().repair_after > Duration{0} && cell_.membership().is_voter(id)) {
      report(fmt::format("the spare has not replaced replica {}, whose disk has failed", id.value));
    }
  }
}

void HealthChecks::check_diagnosis() {
  using health::Cause;
  std::set<std::string> injected, named;
  health::CellReport reports;
  for (const ReplicaId id : cell_.replicas()) {
    const auto expect = [&](Cause cause, std::optional<int64_t> peer = {}) {
      injected.insert(health::summary_of({.cause = cause, .replica = id.value, .peer = peer}));
    };
    if (is_isolated(id)) {
      expect(Cause::unreachable);
      continue;
    }
    reports.replicas.push_back({.status = replica::report_of(cell_.at(id))});
    if (const auto cause = disk_fault_of(cell_, id)) expect(*cause);
    for (const ReplicaId other : cell_.replicas()) {
      if (id < other && !is_isolated(other) && !are_connected(id, other)) expect(Cause::link_down, other.value);
    }
  }
  for (health::Problem problem : health::problems_of(reports)) {
    const ReplicaId id(static_cast<uint8_t>(problem.replica.value_or(0)));
    Disk& disk = cell_.world().host(id).disk();
    // A disk may have two faults, and one name is enough. A disk that is only somewhat slow need not be named.
    if (problem.cause == Cause::disk_full && disk.free_bytes() == 0) problem.cause = *disk_fault_of(cell_, id);
    if (problem.cause == Cause::disk_slow && disk.options().sync_time_min > DiskOptions().sync_time_min) continue;
    named.insert(health::summary_of(problem));
  }
  if (named == injected) return;
  cell_.findings().add("diagnosis", fmt::format("the faults are [{}], but the diagnosis is [{}]",
                                                fmt::join(injected, "; "), fmt::join(named, "; ")));
}

}  // namespace conclave::sim
