// The health of the services of one machine: each has checks that the operator configured, run again and again; it
// passes when all of them do. Loop thread only.
//
// Invariants:
//   K1  A check is not begun again before it has ended; it ends within its patience.
//   K2  A service is announced when a check fails or all of them pass, so that a check without a result is never taken
//       for either. It fails when a check has failed `failures` times running, and passes again at the first success.
//   K3  A new definition of an announced service is announced at once. If its address or port has changed, it fails
//       until its new checks have passed. Otherwise it keeps its health until then.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "env/clock.h"
#include "env/executor.h"
#include "env/network.h"
#include "registry/service.h"
#include "wire/http/call.h"

namespace conclave::registry {

struct TcpCheck {  // somebody accepts a connection
  env::Address address;
  friend bool operator==(const TcpCheck&, const TcpCheck&) = default;
};
struct HttpCheck {  // the answer has a status of 200 to 299
  env::Address address;
  std::string target = "/";
  friend bool operator==(const HttpCheck&, const HttpCheck&) = default;
};
struct CommandCheck {  // it ends with the code 0. No shell is between: these are the program and its arguments
  std::vector<std::string> arguments;
  friend bool operator==(const CommandCheck&, const CommandCheck&) = default;
};
struct TtlCheck {  // the service itself has said so within `every`
  friend bool operator==(const TtlCheck&, const TtlCheck&) = default;
};

struct CheckSpec {
  std::variant<TcpCheck, HttpCheck, CommandCheck, TtlCheck> what;
  Duration every = Duration::seconds(10);
  Duration patience = Duration::seconds(5);
  uint32_t failures = 2;
  std::string id = {};  // These three are those of CheckState.
  std::string name = {};
  std::string notes = {};
  std::optional<Status> initial = {};  // the status until the first result
  Duration deregister_after = {};      // If the check is critical for this long, its service expires. 0: never.

  bool is_ttl() const { return std::holds_alternative<TtlCheck>(what); }
  friend bool operator==(const CheckSpec&, const CheckSpec&) = default;
};

struct ServiceSpec {
  std::string name;
  std::string id = {};  // as Service::id
  uint16_t port = 0;
  std::vector<std::string> tags;
  std::vector<CheckSpec> checks;  // none: it passes as long as the agent lives
  std::string address = {};       // These four are those of Service.
  std::map<std::string, std::string> meta = {};
  std::string given_name = {};
  std::string given_id = {};

  // As announced: nothing is known of its health.
  Service service() const;
  friend bool operator==(const ServiceSpec&, const ServiceSpec&) = default;
};

inline constexpr size_t kOutputBytesMax = 4096;

struct CheckResult {
  Status status = Status::critical;
  std::string output = {};
  friend bool operator==(const CheckResult&, const CheckResult&) = default;
};

// A run of a check; destroying it ends what it has begun.
class CheckRun {
 public:
  virtual ~CheckRun() = default;
};
using CheckDone = std::move_only_function<void(Result<>)>;  // the error says why it failed
// Runs a program. `done` is called once, from the loop, never from inside the call; not at all once the run is
// destroyed.
using RunCommand = std::function<std::unique_ptr<CheckRun>(const CommandCheck&, CheckDone)>;

class Checks {
 public:
  struct Outside {
    const env::Clock& clock;
    env::Executor& executor;
    env::Network& network;
    RunCommand run_command;
    // Is called with the key of a service that has reached CheckSpec::deregister_after. It may call use().
    std::function<void(const std::string& key)> expired = nullptr;
  };
  // A service, named by its key, has passed or failed, for the first time or otherwise than before, or for another
  // reason; or it is gone (nothing).
  using Tell = std::function<void(const std::string& key, const Service* service)>;

  Checks(Outside outside, Tell tell);
  ~Checks();
  Checks(const Checks&) = delete;
  Checks& operator=(const Checks&) = delete;

  // Instead of those of before. What is the same goes on as it is.
  void use(const std::vector<ServiceSpec>& services);
  // A service, named by its key, says that it is well, or why it is not. False: there is no such service with a check
  // by time to live.
  bool renew(const std::string& key, const Result<>& health);

  // The functions below require that the service exists, and take a position among its checks.
  // Sets the result of a TTL check for that long, or for its TTL if that is shorter.
  void renew(const std::string& key, size_t check, CheckResult result, Duration lasts);
  // Keeps the check's result, but starts its TTL and its time until deregistration again.
  void restart_timers(const std::string& key, size_t check);
  // Returns nothing if the check has no result yet.
  const std::optional<CheckResult>& result(const std::string& key, size_t check) const;
  // Returns how long the last heartbeat of a TTL check remains valid, or 0.
  Duration remaining(const std::string& key, size_t check) const;
  // An empty reason ends the maintenance.
  void set_maintenance(const std::string& key, std::string_view reason);
  const std::string& maintenance(const std::string& key) const;

 private:
  class Check;
  class Watched;

  const Outside outside_;
  const Tell tell_;
  std::map<std::string, std::unique_ptr<Watched>> services_;  // by key
};

}  // namespace conclave::registry
