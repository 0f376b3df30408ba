// Whether a replica is fit to lead and to serve, and what it does if another one is fitter.
#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "base/server_number.h"
#include "replica/replica.h"

namespace conclave::replica {

// The master treats the room on the disks like the memory limit, but reports its refusals separately.
Options Replica::with_disk_limits(Options options) {
  const state::EvaluatorSettings memory = options.evaluator;
  options.memory_limit = [memory] { return memory.state_limit(); };
  options.evaluator.state_bytes_max_now = [this, memory] {
    const size_t limit = memory.state_limit();
    if (!requests_.leads()) return limit;
    // The state must also fit into the replica that compresses it least.
    return std::min<size_t>(limit - std::min<size_t>(limit, progress_.keyspace_excess()), progress_.state_bytes_max());
  };
  options.evaluator.on_limit = [this, memory](std::string_view tenant) {
    if (tenant.empty() && progress_.state_bytes_max() < memory.state_limit()) return progress_.note_refused_write();
    if (memory.on_limit) memory.on_limit(tenant);
  };
  options.history.state_bytes_max = [this] { return progress_.peers().state_bytes_max_of_all(); };
  return options;
}

// A master keeps its clients until it has a successor. The transfer needs no write to its own disk: the other voters
// commit what it has proposed, and elect the successor.
void Replica::mind_progress() {
  const bool is_master = role_.role == consensus::Role::master;
  const bool has_work = driver_.applied() < driver_.committed() || (is_master && !requests_.leads());
  if (mode_.has_usable_state()) files_.run();
  progress_.sample(mode_.has_usable_state() && has_work, serving_.has_master(), is_fit(),
                   serving_.serves() && !is_catching_up());
  if (transfer_.receiving() || (!serving_.has_master() && !serving_.serves())) progress_.restart_catching_up();
  const Fitness& fitness = progress_.fitness();
  serving_.on_withdrawn(fitness.is_withdrawn() && !is_master && !CONCLAVE_PLANT(stalled_follower_serves));
  const bool gives_way = fitness.gives_way() && !CONCLAVE_PLANT(stalled_master_stays);
  if (!is_master || (!gives_way && options_.serves_locks())) return;
  const auto is_better = [&](const consensus::EngineStatus::Peer& peer) {
    const Vitals* const vitals = progress_.peers().of(peer.id);
    return progress_.is_successor(peer) && (gives_way || (vitals != nullptr && vitals->serves_locks));
  };
  if (std::ranges::none_of(driver_.status().peers, is_better) || !departure_.hand_over()) return;
  CONCLAVE_PROBE("replica.unfit-master-hands-over");
  log::warning("health", gives_way ? "transferring leadership because this replica has failed"
                                   : "transferring leadership because this replica does not serve the lock service");
}

bool Replica::is_fit() const {
  return serving_.serves() && !progress_.fitness().has_failed() && !transfer_.receiving() &&
         driver_.status().damaged == 0;
}

// A master is never behind, so overload leaves at least one replica ready.
bool Replica::is_catching_up() const {
  return role_.role != consensus::Role::master && progress_.is_behind() && !CONCLAVE_PLANT(ready_while_catching_up);
}

// The master hands over to a higher rank; a follower that is fit to lead tells the master its own.
void Replica::mind_ranks() {
  if (departure_.begun()) return;
  if (role_.role == consensus::Role::master) {
    if (!ranks_.outranked() || reconfiguration_.under_way() || repair_.examines_suspicion()) return;
    const auto successor = ranks_.successor(driver_.status(), roster_.current(), now());
    if (!successor) return;
    log::info("replica", "transferring leadership to a replica with a higher rank", {{"to", name_of(*successor)}});
    return driver_.feed(consensus::TransferLead{*successor});
  }
  if (options_.rank == 0 || role_.role != consensus::Role::follower || role_.master == ReplicaId()) return;
  const bool serves_as_much = options_.serves_locks() || !progress_.peers().serves_locks(role_.master);
  if (is_fit() && serves_as_much && progress_.peers().hears_all_voters_of(role_.master) &&
      (world_.peers.features(role_.master) & env::kHearsRanks) != 0) {
    world_.peers.send(role_.master, encode(wire::peer::Rank{static_cast<uint32_t>(options_.rank)}),
                      env::PeerLane::urgent);
  }
}

Result<> Replica::hand_over(ReplicaId to) {
  if (role_.role != consensus::Role::master) {
    return fail(ErrorKind::unavailable, role_.master == ReplicaId()
                                            ? "no master is known"
                                            : fmt::format("replica {} is the master", name_of(role_.master)));
  }
  if (to == id() || !roster_.current().is_voter(to)) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("replica {} is not a voter, or is already the master", name_of(to)));
  }
  if (roster_.current().is_witness(to)) {
    return fail(ErrorKind::invalid_argument, fmt::format("replica {} is a witness", name_of(to)));
  }
  if (!world_.peers.connected(to)) {
    return fail(ErrorKind::unavailable, fmt::format("replica {} is not connected", name_of(to)));
  }
  if (const Vitals* const vitals = progress_.peers().of(to); vitals != nullptr && vitals->has_failed) {
    return fail(ErrorKind::unavailable, fmt::format("replica {} makes no progress", name_of(to)));
  }
  if (options_.serves_locks() && !progress_.peers().serves_locks(to)) {
    return fail(ErrorKind::unavailable, fmt::format("replica {} does not serve the lock service", name_of(to)));
  }
  driver_.feed(consensus::TransferLead{to});
  return {};
}

}  // namespace conclave::replica
