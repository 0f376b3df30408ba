// What the agent answers by HTTP: to programs in JSON, to people (`conclave registry`) as tables, to the name server as
// records (registry/zone.h). docs/internals/design/registry.md has the paths. Pure but for what it is given.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/result.h"
#include "registry/agent.h"
#include "wire/http/message.h"

namespace conclave::server {

struct Answering {
  registry::Agent& agent;
  const env::Clock& clock;
  // A service (its key) says that it is well, or why not. False: it has no check by time to live.
  std::function<bool(const std::string& service, const Result<>& health)> renew;
};

// Nothing: not yet, there is no such event; to be asked again.
std::optional<http::Response> answer(const Answering& from, const http::Request& request);

// "340 ms", "12 s", "5 min", "3 h", "2 d".
std::string age_text(Duration age);

}  // namespace conclave::server
