// What happened in a run, in numbers: a run that tried nothing shows it. Plain data.
#pragma once

#include <array>
#include <cstdint>

#include "sim/check/resources.h"
#include "sim/check/transfers.h"
#include "sim/cluster/clients/lock_oracles.h"
#include "sim/cluster/faults/fault_points.h"
#include "sim/cluster/faults/nemesis.h"
#include "sim/cluster/keys/figures.h"

namespace conclave::sim {

struct RunFigures {
  Duration simulated{0};
  uint64_t events = 0;  // of the virtual world
  uint64_t engine_steps = 0;
  uint64_t digests_compared = 0;
  uint64_t operations = 0;  // asked for by clients
  uint64_t answered = 0;
  uint64_t linear_checked = 0;       // operations judged by the linear-time checker
  uint64_t order_blind_checked = 0;  // by the order-blind one
  uint64_t order_blind_given_up = 0;
  uint64_t watch_events = 0;
  uint64_t transactions = 0;
  uint64_t skipped_by_primary_order = 0;
  uint64_t recoveries = 0;  // starts of a replica from its disk, the first ones included
  uint64_t masters = 0;
  uint64_t memberships = 0;       // committed after the founding one
  uint64_t restored = 0;          // cells made from a backup
  uint64_t recovered = 0;         // from the disk of a last replica
  uint64_t archive_restores = 0;  // points in time restored from an archive and checked
  uint64_t archive_gaps = 0;
  uint64_t archiver_faults = 0;  // updates that a crash or a disk error ended
  uint64_t witnesses = 0;
  uint64_t witness_waits = 0;  // after the faults a majority with a witness had to wait for another replica
  uint64_t faults_left_out = 0;
  LockFigures locks;
  KeyFigures keys;
  check::TransferOracle::Figures transfers;
  uint64_t sites_struck = 0;  // faults of databases and coordinators
  Nemesis::StepCounts killed_at_steps{};
  check::Holdings most{};  // that any replica held, at any moment looked at
  Nemesis::Counts struck{};
  FaultPoints::Counts points;
};

// The numbers of RunFigures that add up over runs.
inline constexpr std::array kRunNumbers = {&RunFigures::events,
                                           &RunFigures::engine_steps,
                                           &RunFigures::digests_compared,
                                           &RunFigures::operations,
                                           &RunFigures::answered,
                                           &RunFigures::linear_checked,
                                           &RunFigures::order_blind_checked,
                                           &RunFigures::order_blind_given_up,
                                           &RunFigures::watch_events,
                                           &RunFigures::transactions,
                                           &RunFigures::skipped_by_primary_order,
                                           &RunFigures::recoveries,
                                           &RunFigures::masters,
                                           &RunFigures::memberships,
                                           &RunFigures::restored,
                                           &RunFigures::recovered,
                                           &RunFigures::archive_restores,
                                           &RunFigures::archive_gaps,
                                           &RunFigures::archiver_faults,
                                           &RunFigures::witnesses,
                                           &RunFigures::witness_waits,
                                           &RunFigures::faults_left_out,
                                           &RunFigures::sites_struck};

inline constexpr std::array kLockNumbers = {
    &LockFigures::grants,           &LockFigures::files_judged,   &LockFigures::cached_reads,
    &LockFigures::fail_overs_seen,  &LockFigures::jeopardies,     &LockFigures::expired,
    &LockFigures::calls_sent_again, &LockFigures::guarded_writes, &LockFigures::guarded_refused,
    &LockFigures::unguarded_lost,   &LockFigures::datagram_leases};

inline constexpr std::array kKeyNumbers = {&KeyFigures::answers, &KeyFigures::events, &KeyFigures::progress,
                                           &KeyFigures::resumed, &KeyFigures::compacted};

inline constexpr std::array kTransferNumbers = {
    &check::TransferOracle::Figures::begun, &check::TransferOracle::Figures::committed,
    &check::TransferOracle::Figures::aborted, &check::TransferOracle::Figures::readings};

// What a cell and its nemesis count.
RunFigures figures_of(Cell& cell, const Nemesis& nemesis);
// Of several runs, of several incarnations of one cell, or of cells side by side.
void add(RunFigures& total, const RunFigures& more);

}  // namespace conclave::sim
