// The calls of Consul's API below /v1/agent/, which read and change the services of this machine. Loop thread only.
#pragma once

#include <optional>

#include "registry/local_services.h"
#include "wire/http/message.h"

namespace conclave::server::consul {

// Returns nothing if the path is not that of a supported read. `local` is null on a replica.
std::optional<http::Response> read_agent(const registry::Agent& agent, const registry::LocalServices* local,
                                         Instant now, const http::Request& request);

bool is_write(const http::Request& request);
// Both require is_write(request). A heartbeat reports the status of a TTL check.
bool is_heartbeat(const http::Request& request);
Result<> write_agent(registry::LocalServices& local, const http::Request& request);

}  // namespace conclave::server::consul
