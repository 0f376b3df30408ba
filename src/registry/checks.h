// The health of the services of one machine: each has checks that the operator configured, run again and again; it
// passes when all of them do. Loop thread only.
//
// Invariants:
//   K1  A check is not begun again before it has ended; it ends within its patience.
//   K2  A service is announced when a check fails or all of them pass, so that a check without a result is never taken
//       for either. It fails when a check has failed `failures` times running, and passes again at the first success.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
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
  friend bool operator==(const CheckSpec&, const CheckSpec&) = default;
};

struct ServiceSpec {
  std::string name;
  std::string id = {};  // as Service::id
  uint16_t port = 0;
  std::vector<std::string> tags;
  std::vector<CheckSpec> checks;  // none: it passes as long as the agent lives

  // As announced: nothing is known of its health.
  Service service() const {
    return {.name = name, .id = id, .port = port, .tags = tags, .passing = false, .reason = {}};
  }
  friend bool operator==(const ServiceSpec&, const ServiceSpec&) = default;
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

 private:
  class Check;
  class Watched;

  const Outside outside_;
  const Tell tell_;
  std::map<std::string, std::unique_ptr<Watched>> services_;  // by key
};

}  // namespace conclave::registry
