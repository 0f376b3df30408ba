// The services of this machine: those of the services file, and those that were registered over HTTP. It runs their
// checks and has the agent announce them. Services are named by Service::api_id(), and checks by Service::check_id().
// Loop thread only.
//
// Invariants:
//   L1  No two services have the same key or ID, no two checks have the same ID, and the agent has room for all.
//   L2  A change that returns an error has no effect.
//   L3  A registration never changes or removes a service of the file, and never has a command check.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "registry/agent.h"
#include "registry/checks.h"

namespace conclave::registry {

// What survives a restart.
struct LocalState {
  struct Heartbeat {
    CheckResult result;
    int64_t expires_ms = 0;  // wall-clock time
    friend bool operator==(const Heartbeat&, const Heartbeat&) = default;
  };
  std::vector<ServiceSpec> registered;
  std::map<std::string, Heartbeat> heartbeats;     // by check
  std::map<std::string, std::string> maintenance;  // the reasons, by service
  std::string machine_maintenance;
  friend bool operator==(const LocalState&, const LocalState&) = default;
};

class LocalServices {
 public:
  struct Listed {
    Service service;                   // with the status of each check
    std::vector<std::string> outputs;  // by check
  };

  // `changed` is called when state() has changed. REQUIRES: `agent` outlives *this.
  LocalServices(Agent& agent, Checks::Outside outside, std::function<void()> changed);

  // Replaces the services of the file. They displace registered services with the same key or IDs.
  Result<> use_file(std::vector<ServiceSpec> services);
  // Logs and drops what the file has displaced, and fails if the rest exceeds a limit. REQUIRES: nothing is registered
  // yet.
  Result<> restore(const LocalState& state);
  LocalState state() const;

  // Adds or replaces the service with the ID `spec.given_id`, and chooses `spec.id`. Unless `replace_checks` is set,
  // the service keeps those earlier checks whose IDs `spec` does not have. REQUIRES: every check has an ID. Errors:
  // invalid_argument, limit, already_exists (L1, L3).
  Result<> add(ServiceSpec spec, bool replace_checks);
  // These return not_found for an unknown service or check, and otherwise the errors of add().
  Result<> remove(std::string_view id);
  Result<> add_check(std::string_view id, CheckSpec check);
  Result<> remove_check(std::string_view check_id);
  Result<> renew_check(std::string_view check_id, CheckResult result);
  // An empty reason ends the maintenance.
  Result<> set_maintenance(std::string_view id, std::string_view reason);
  void set_machine_maintenance(std::string_view reason);
  // See Checks::renew().
  bool renew(const std::string& key, const Result<>& health);

  bool is_registered(std::string_view key) const;
  std::vector<Listed> list() const;

 private:
  struct Entry {
    ServiceSpec spec;
    Service service;  // spec.service()
    bool from_file = false;
  };
  using Entries = std::vector<Entry>;

  const Entry* find(std::string_view id) const;
  // Returns the service, or null, and the position among its checks.
  std::pair<const Entry*, size_t> find_check(std::string_view check_id) const;
  Result<const Entry*> find_registered(std::string_view id) const;
  Result<> define(ServiceSpec spec, bool replace_checks);
  Result<> use(Entries entries);
  void on_service(const std::string& key, const Service* service);
  void on_expired(const std::string& key);

  Agent& agent_;
  const env::Clock& clock_;
  const std::function<void()> changed_;
  Entries entries_;
  Checks checks_;
};

}  // namespace conclave::registry
