// A whole cell in a virtual world: its replicas as processes, each watched by the checks of its engine and of its
// state, and the client programs around it. Starts, stops and asks; what goes wrong when is the nemesis's business.
// One thread.
//
// A process that ends by itself (storage failed, refused to start) is gone like a killed one; `exited` tells why, as
// the exit code and the log would tell an operator.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/cluster/cell_observer.h"
#include "sim/cluster/checks/engine_checks.h"
#include "sim/cluster/checks/state_checks.h"
#include "sim/cluster/clients/lock_crowd.h"
#include "sim/cluster/clients/log_recorder.h"
#include "sim/cluster/clients/recorder.h"
#include "sim/cluster/digest_checks.h"
#include "sim/cluster/findings.h"
#include "sim/cluster/plan/plan.h"
#include "sim/world/world.h"

namespace conclave::replica {
class Replica;
struct Options;
}  // namespace conclave::replica
namespace conclave::frontend::zookeeper {
class Server;
}
namespace conclave::frontend::chubby {
class Server;
}

namespace conclave::sim {

class ClientProgram;
class ForeignWatch;
class KeyCrowd;
class ReplicaProcess;

// What a cell begins with that is not the first one of its world: the first one outlives it. With a `log` it is another
// incarnation of a former cell (disaster/), on the hosts of its replicas, whose disks hold the end of that log. Without
// it is a new one beside others, and has replicas of its own. Its clients are its own in any case.
struct Heritage {
  World* world = nullptr;
  uint32_t first_client = 0;  // the number of the first host that is free for clients
  CellId cell;
  uint8_t replicas_before = 0;  // its own are numbered behind these
  Index snapshot;               // with which its replicas begin
  const LogRecorder* log = nullptr;
  KeyCrowd* key_crowd = nullptr;  // these clients stay
};

class Cell {
 public:
  static constexpr uint16_t kClientPort = 2181;
  static constexpr uint16_t kLockPort = 2200;

  static constexpr uint8_t kReplicasMax = 32;  // of one cell, spares and observers included

  // Makes the hosts of replicas and clients, and without a heritage their world; nothing runs yet. `plan` outlives the
  // cell.
  Cell(const Plan& plan, Findings& findings, const Heritage& heritage = {});
  ~Cell();

  World& world() { return world_; }
  const Plan& plan() const { return plan_; }
  Recorder& recorder() { return recorder_; }
  EngineChecks& engine_checks() { return engine_checks_; }
  const StateChecks& state_checks() const { return state_checks_; }
  DigestChecks& digest_checks() { return digest_checks_; }
  const LogRecorder& log() const { return log_; }
  LogRecorder& log() { return log_; }
  Findings& findings() { return findings_; }
  // By CellObserver::watch.
  void set_observer(CellObserver& observer) { observer_ = &observer; }

  // Makes a further observer for each life of each engine. It outlives the replica.
  void watch_engines(std::function<replica::EngineObserver&(ReplicaId)> make) {
    make_engine_observer_ = std::move(make);
  }

  // --- replicas
  const std::vector<ReplicaId>& replicas() const { return ids_; }
  // By the plan, for all its lives.
  bool is_witness(ReplicaId id) const;
  // As committed last.
  const consensus::Membership& membership() const { return engine_checks_.membership(); }
  // That it has now: the first one is called like the replica, one after a loss has another name.
  consensus::DiskId disk_of(ReplicaId id) const;
  // May it vote in this membership? Not with another disk than the one that is listed (B38).
  bool has_vote(ReplicaId id, const consensus::Membership& membership) const;
  // The process dies, and the replica has a new disk, empty and in order, from now on.
  void lose_disk(ReplicaId id);
  // The machine loses power, and boots with the disk of another cell of the same name. To the checks and the nemesis
  // the replica is not running then; start() gives it its own disk back. REQUIRES: running, and not a witness.
  void start_on_foreign_disk(ReplicaId id);
  bool has_foreign_disk(ReplicaId id) const { return own_disks_.contains(id); }
  // The first start and every other. REQUIRES: not running.
  void start(ReplicaId id);
  void start_all();
  bool running(ReplicaId id) { return world_.host(id).running() && !own_disks_.contains(id); }
  // Running, recovered and joined. REQUIRES of at(): so.
  bool up(ReplicaId id);
  replica::Replica& at(ReplicaId id);
  const frontend::zookeeper::Server& front_end(ReplicaId id);
  // Null: it has none.
  const frontend::chubby::Server* lock_service(ReplicaId id);
  // The replica that says it leads under the highest ballot; nullopt: nobody does.
  std::optional<ReplicaId> master();
  // Hands over the lead if it has it, then the process ends (SIGTERM), and `then` runs unless it ended otherwise
  // before. REQUIRES: up.
  void stop_gracefully(ReplicaId id, Task then);
  struct Exit {
    Error error;
    bool at_start = false;  // it refused to start
  };
  // Why the process ended by itself; empty if it did not, or was started again.
  std::optional<Exit> exited(ReplicaId id) const;
  void when_exited(std::function<void(ReplicaId)> hook) { on_exit_ = std::move(hook); }
  // How many times a replica was started and recovered from its disk.
  uint64_t recoveries() const { return recoveries_; }

  // --- clients
  uint32_t clients() const { return static_cast<uint32_t>(plan_.clients); }
  void start_client(uint32_t number);
  Host& client_host(uint32_t number) { return world_.client(first_client_ + number); }
  // The number of the first host behind those of all clients.
  uint32_t clients_end() const { return first_client_ + clients() + crowd_.hosts(); }
  LockCrowd& lock_crowd() { return crowd_; }
  // Null: it has no etcd v3 API.
  KeyCrowd* key_crowd() { return key_crowd_; }
  ClientProgram& client(uint32_t number);

 private:
  void on_committed(const consensus::Entry& entry);
  ReplicaProcess& process(ReplicaId id);
  replica::Options options_of(ReplicaId id) const;
  // The members that the replica's configuration lists.
  std::vector<consensus::Member> configured(ReplicaId id) const;
  std::shared_ptr<ReplicaProcess> boot(ReplicaId id, const env::World& env);
  std::shared_ptr<ReplicaProcess> boot_on_foreign_disk(ReplicaId id, const env::World& env);
  void name_disk(ReplicaId id, const env::World& env);
  void on_exit(ReplicaId id, uint64_t life, const Error& error);

  const Plan& plan_;
  Findings& findings_;
  const CellId id_;
  const uint32_t first_client_;
  const std::unique_ptr<World> own_world_;  // null: a former incarnation has it
  World& world_;
  std::vector<ReplicaId> ids_;
  std::vector<consensus::Member> founders_;
  std::map<ReplicaId, uint64_t> disks_lost_;
  std::map<ReplicaId, DiskImage> own_disks_;  // of the replicas that have a foreign one now
  LogRecorder log_;
  EngineChecks engine_checks_;
  StateChecks state_checks_;
  DigestChecks digest_checks_{*this};
  Recorder recorder_;
  LockCrowd crowd_;
  const std::unique_ptr<KeyCrowd> own_key_crowd_;
  KeyCrowd* const key_crowd_;
  CellObserver* observer_ = nullptr;
  std::function<replica::EngineObserver&(ReplicaId)> make_engine_observer_;
  // Of all lives: a dead replica may still refer to its own.
  std::vector<std::unique_ptr<StateChecks::Seat>> seats_;
  std::vector<std::unique_ptr<TwoEngineObservers>> engine_observers_;
  std::vector<std::unique_ptr<ForeignWatch>> foreign_watches_;
  std::map<ReplicaId, Exit> exits_;
  std::function<void(ReplicaId)> on_exit_;
  std::set<ReplicaId> started_;        // ever
  std::set<consensus::DiskId> named_;  // each name is used once: a disk that was wiped draws a new one
  uint64_t recoveries_ = 0;
};

}  // namespace conclave::sim
