// All clients of the lock service in a run, and what happens to them: some are killed, cut off, or stand still while
// they hold locks. While the onlooker stands still, connections of recorded clients break. One thread.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "sim/cluster/clients/lock_oracles.h"
#include "sim/cluster/clients/proxy_hosts.h"
#include "sim/cluster/plan/plan.h"
#include "sim/world/world.h"

namespace conclave::sim {

class LockProgram;
class LockStranger;
class Onlooker;
class Recorder;

class LockCrowd {
 public:
  // `first_client` is the number of the first host that is free for them, behind those of the recorded clients.
  // `servers`: the replicas' ports for clients of ZooKeeper.
  LockCrowd(World& world, const Plan& plan, std::vector<env::Address> replicas, std::vector<env::Address> servers,
            uint32_t first_client, Findings& findings, Recorder& recorder);

  // Clients of the lock service.
  uint32_t size() const { return static_cast<uint32_t>(plan_.lock_clients); }
  uint32_t hosts() const { return size() + (has_stranger() ? 1 : 0) + proxies_.size() + (plan_.onlooker ? 1 : 0); }
  const ProxyHosts& proxies() const { return proxies_; }
  void start_all();
  // Strikes one now and then. Call it often.
  void maybe_strike();
  // What was done to them ends, and nothing more is.
  void end_faults(bool members_have_changed);

  // None of them may have a lease of a session that the cell has ended (CH-70, Y1). Call it often.
  void check_leases(const std::set<SessionId>& ended);

  void start_probing();
  void stop_asking();
  void leave();
  bool quiet();
  bool gone();
  // Numbers of those that were answered no write asked for after `from`; empty: none.
  std::string without_progress_since(Instant from);
  std::string describe();
  LockFigures figures();
  const std::set<SessionId>& strangers() const { return oracles_.strangers; }

 private:
  Host& host(uint32_t number) { return world_.client(first_ + number); }
  LockProgram& program(uint32_t number);
  bool has_stranger() const { return size() > 0; }
  Host& stranger_host() { return host(size()); }
  LockStranger& stranger();
  Host& onlooker_host() { return host(hosts() - 1); }
  Onlooker& onlooker();
  std::vector<uint32_t> client_hosts() const;
  std::vector<env::Address> servers_of(uint32_t number) const;
  void start(uint32_t number);
  void start_stranger();
  void start_onlooker();
  void strike_clients();
  void strike_onlooker();
  void reconnect(uint32_t number);
  void stall(uint32_t number, Duration lasting);

  World& world_;
  const Plan& plan_;
  const std::vector<env::Address> replicas_;
  const std::vector<env::Address> servers_;
  const uint32_t first_;
  ProxyHosts proxies_;
  std::vector<env::Address> all_servers_;  // replicas and proxies
  std::set<uint32_t> one_address_;         // the clients that are configured with a single replica
  Findings& findings_;
  LockOracles oracles_;
  Recorder& recorder_;
  Random random_;
  Instant next_strike_{0};
  Instant next_strike_at_onlooker_{0};
};

}  // namespace conclave::sim
