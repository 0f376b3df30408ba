// This replica as a member of the registry (docs/addons/registry.md), if it is to be one. It announces its address and
// whether it serves, and answers programs as `conclave agent` does. What it learns of the other replicas of its cell
// are hints: where to look for one whose address has changed, and that the master may have failed. They decide nothing.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "os/world.h"
#include "registry/agent.h"
#include "server/part.h"
#include "server/places.h"
#include "server/registry/api.h"
#include "server/registry/settings.h"
#include "server/replica/part.h"
#include "wire/http/server.h"

namespace conclave::server {

// What it announces.
struct ReplicaOnShow {
  std::string cell;
  CellId cell_id;
  int64_t number = 0;
  std::string host;                                            // where other replicas reach it
  std::vector<std::pair<std::string, env::Address>> services;  // their names, and where they listen
  // Does TLS between replicas prove which machine is one? Otherwise, every machine of the group could claim to be.
  bool replicas_are_proved = false;
};

class RegistryPart final : public Part {
 public:
  // References outlive *this.
  RegistryPart(const RegistrySettings& settings, ReplicaOnShow shown, os::World& world, ReplicaPart& replica)
      : settings_(settings), shown_(std::move(shown)), world_(world), replica_(replica) {}
  ~RegistryPart() override { world_.loop().cancel(timer_); }

  Result<> start() override { return {}; }
  // A server that cannot be a member runs without the registry, and says so in the log.
  void begin() override;
  // Reads the keys again.
  void reload() override;
  // Starts to tell the other members that this one leaves. The other parts do not wait until they have heard it.
  void leave(const std::function<void()>& done) override;
  // Calls `done` when the other members have heard it, or after a few seconds. REQUIRES: leave() was called.
  void await_farewell(Task done);

  // Null: this replica is no member.
  const registry::Agent* agent() const { return agent_.get(); }

 private:
  Result<> join();
  Result<registry::AgentOptions> options() const;
  void look();
  void announce();
  void hear();

  const RegistrySettings& settings_;
  const ReplicaOnShow shown_;
  os::World& world_;
  ReplicaPart& replica_;
  std::unique_ptr<registry::Agent> agent_;
  std::unique_ptr<RegistryApi> api_;
  std::unique_ptr<http::Server> http_;  // null: programs cannot ask it
  std::map<ReplicaId, bool> others_;    // of the cell: are they there?
  env::TimerId timer_ = 0;
  bool is_leaving_ = false;
  Task after_farewell_;
};

}  // namespace conclave::server
