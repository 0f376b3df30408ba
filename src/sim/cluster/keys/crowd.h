// The etcd v3 API in a simulated cell: the front end of each full replica, its clients, and the checker that knows the
// log. It lasts through all incarnations of the cell, so clients keep their watches and leases over a restore. One
// thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "consensus/api/entry.h"
#include "env/world.h"
#include "sim/cluster/keys/figures.h"

namespace conclave::replica {
class Replica;
}
namespace conclave::state {
class Service;
}

namespace conclave::sim {

class Findings;
class World;
struct Plan;

class KeyCrowd {
 public:
  // Nothing runs yet. `plan` and `findings` are those of the first incarnation, which outlives all others.
  KeyCrowd(World& world, const Plan& plan, const std::vector<ReplicaId>& replicas, Findings& findings);
  ~KeyCrowd();

  // --- the cell
  // The front end of a replica that has recovered. It has to go before the replica.
  std::shared_ptr<void> serve(const env::World& env, replica::Replica& replica);
  // Each transaction that takes effect, in order.
  void committed(const consensus::Entry& entry);
  // `service` is the beginning of the next incarnation, which has all up to `saved`.
  void restored(Zxid saved, const state::Service& service);

  // --- the phases of a run (run.h)
  // `findings`: of this incarnation.
  void start(Findings& findings);
  // Call it again and again.
  void observe(bool has_master);
  void end_faults();
  // The clients that were answered no put that they have asked for since then, in words; empty: there are none.
  std::string without_progress_since(Instant from);
  void stop_writing();
  // Lets the clients leave once all leases have expired and all events have come. What is left, in words; empty:
  // nothing, at the replicas either.
  std::string settle();
  // Since the last call.
  KeyFigures take_figures();
  void kill_clients();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace conclave::sim
