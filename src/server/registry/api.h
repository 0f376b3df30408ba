// The HTTP API of a registry member: Conclave's own calls (answers.h) and those of Consul (server/consul). It decides
// who may change what, and confirms a change only when it is saved. Loop thread only.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "registry/agent.h"
#include "registry/local_services.h"
#include "server/consul/catalog.h"
#include "server/registry/service_saver.h"
#include "wire/http/server.h"

namespace conclave::server {

// Checks an entry of RegistryApi::Parts::writers.
Result<> check_writers(const std::string& network);

class RegistryApi {
 public:
  // The connections stay below the usual limit of 1,024 open files, which check commands inherit.
  static constexpr http::ServerLimits kLimits{.connections_max = 800, .body_max = 128 << 10};
  static constexpr Duration kSaveTimeout = Duration::seconds(5);

  // REQUIRES: all outlive the RegistryApi, which outlives its replies.
  struct Parts {
    registry::Agent& agent;
    const env::Clock& clock;
    registry::LocalServices* local = nullptr;  // null on a replica, which has no services to change
    const ServiceSaver* saver = nullptr;       // null: nothing is saved
    // The addresses or networks, besides loopback, whose clients may register services.
    std::vector<std::string> writers = {};
    // Returns this machine's addresses. A local client that connects to one of them has it as its source.
    std::function<std::vector<std::string>()> own_addresses = nullptr;
  };

  explicit RegistryApi(Parts parts) : parts_(std::move(parts)), catalog_(parts_.agent, parts_.clock) {}

  http::Reply answer(const http::Request& request);

 private:
  bool may_write(const http::Request& request) const;
  http::Reply answer_own(const http::Request& request);
  http::Reply write(const http::Request& request);
  // Delays the response until the state is saved. A heartbeat counts even if that fails.
  http::Reply when_saved(http::Response response, bool is_heartbeat) const;

  const Parts parts_;
  consul::Catalog catalog_;
};

}  // namespace conclave::server
