// The proxies between the clients of the lock service and the cell, and what happens to them: they are killed, stopped
// in good order, stand still, and are cut off from the cell or from their clients. One thread.
#pragma once

#include <string>
#include <vector>

#include "base/random.h"
#include "sim/cluster/plan/plan.h"
#include "sim/world/world.h"

namespace conclave::sim {

class ProxyHosts {
 public:
  // `first_client`: the number of the first host of theirs. `clients`: the hosts of the lock service's clients.
  ProxyHosts(World& world, const Plan& plan, std::vector<env::Address> replicas, uint32_t first_client,
             std::vector<uint32_t> clients);

  uint32_t size() const { return static_cast<uint32_t>(plan_.proxies); }
  std::vector<env::Address> addresses() const;
  // As the replicas' setting has them.
  std::vector<std::string> principals() const;

  void start_all();
  // Strikes one now and then. Call it often.
  void maybe_strike();
  // What was done to them ends, and nothing more is.
  void end_faults();
  std::string describe();

 private:
  Host& host(uint32_t number) { return world_.client(first_ + number); }
  void start(uint32_t number);
  void cut(uint32_t number, const std::vector<uint32_t>& others, Duration lasting);
  void heal(uint32_t number);

  World& world_;
  const Plan& plan_;
  const std::vector<env::Address> replicas_;
  std::vector<uint32_t> replica_hosts_;
  const uint32_t first_;
  const std::vector<uint32_t> clients_;
  Random random_;
  Instant next_strike_{0};
  bool ended_ = false;  // the faults
};

}  // namespace conclave::sim
