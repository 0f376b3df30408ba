// A zone of the healthy services that an agent of the registry knows (registry/zone.h). The agent answers as soon as
// they change, and works without a majority of the cell too. Loop thread only.
//
// Invariants (when look_up() fails, resolvers ask another name server):
//   R1  Every answer is based on data that the agent sent within kOldMax; otherwise look_up() fails.
//   R2  A name is denied only if the agent knows the whole registry; otherwise look_up() fails for a missing name.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "env/clock.h"
#include "env/executor.h"
#include "env/network.h"
#include "frontend/dns/zone_source.h"
#include "wire/http/call.h"

namespace conclave::frontend::dns {

struct RegistryOptions {
  Name apex;
  env::Address agent;
};
// "NAME" or "NAME=HOST:PORT"; without a host the agent of this machine. `port`: of agents, where none is named. Errors:
// invalid_argument, and why.
Result<RegistryOptions> parse_registry(std::string_view text, uint16_t port);

class RegistryZone final : public ZoneSource {
 public:
  static constexpr Duration kWait = Duration::seconds(10);         // of the agent, for a change
  static constexpr Duration kAskEvery = Duration::seconds(1);      // an agent that answers at once, or not at all
  static constexpr Duration kAfterChange = Duration::millis(200);  // changes come in groups
  static constexpr Duration kOldMax = Duration::seconds(30);

  // `ttl`: of the records.
  RegistryZone(const env::Clock& clock, env::Executor& executor, env::Network& network, RegistryOptions options,
               uint32_t ttl);
  ~RegistryZone() override { executor_.cancel(timer_); }

  void look_up(const Name& name, Done done) override;

 private:
  void ask();
  // Returns when to ask again.
  Instant take(const Result<http::Response>& response);
  void read(const std::string& text);

  const env::Clock& clock_;
  env::Executor& executor_;
  env::Network& network_;
  const RegistryOptions options_;
  const uint32_t ttl_;
  std::unique_ptr<http::Call> call_;
  env::TimerId timer_ = 0;
  Instant asked_at_;
  std::string text_;                      // that the records were read from
  std::map<std::string, Records> names_;  // relative to the zone, in small letters. Null: there are names below it
  bool is_heard_ = false;
  bool was_joined_ = false;  // whether text_ came from an agent that had joined the registry
  Instant heard_at_;
  std::string failure_ = "the registry agent has not been queried yet";
};

}  // namespace conclave::frontend::dns
