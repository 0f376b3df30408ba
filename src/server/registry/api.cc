#include "server/registry/api.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "server/consul/agent.h"
#include "server/consul/objects.h"
#include "server/registry/answers.h"
#include "state/service/acl/ip_range.h"

namespace conclave::server {
namespace {

// A hung disk must not make a client miss its next heartbeat.
constexpr Duration kHeartbeatSaveTimeout = Duration::millis(500);

bool is_consul_path(std::string_view path) {
  constexpr std::string_view kAreas[] = {"acl",     "catalog",  "config", "connect",  "coordinate", "discovery-chain",
                                         "event",   "health",   "kv",     "operator", "internal",   "query",
                                         "session", "snapshot", "status", "txn"};
  if (path.starts_with("/v1/agent/")) return true;
  if (!path.starts_with("/v1/")) return false;
  path.remove_prefix(4);
  return std::ranges::contains(kAreas, take_until('/', &path));
}

http::Response not_a_writer() {
  return {.status = 403,
          .body = "only clients on this machine may change its registered services: see the option --http-writers\n"};
}

}  // namespace

Result<> check_writers(const std::string& network) {
  if (state::parse_ip_range(network)) return {};
  return fail(ErrorKind::invalid_argument,
              fmt::format("\"{}\" is not an IP address or a network such as 172.17.0.0/16", network));
}

bool RegistryApi::may_write(const http::Request& request) const {
  std::string_view from = request.from;
  if (constexpr std::string_view kMapped = "::ffff:"; from.starts_with(kMapped) && from.contains('.')) {
    from.remove_prefix(kMapped.size());
  }
  const auto matches = [&](const std::string& network) { return state::ip_matches(from, network); };
  return http::is_loopback(from) || std::ranges::any_of(parts_.writers, matches) ||
         (parts_.own_addresses && std::ranges::any_of(parts_.own_addresses(), matches));
}

http::Reply RegistryApi::answer(const http::Request& request) {
  if (!is_consul_path(request.path)) return answer_own(request);
  const std::string datacenter = consul::datacenter_of(parts_.agent.group());
  if (const std::string asked = consul::parameter(request, "dc"); !asked.empty() && asked != datacenter) {
    return http::Response{.status = 400, .body = fmt::format("this agent knows only the datacenter {}\n", datacenter)};
  }
  if (consul::is_write(request)) return write(request);
  if (auto reply = catalog_.answer(request)) return *std::move(reply);
  if (auto response = consul::read_agent(parts_.agent, parts_.local, parts_.clock.now(), request)) return response;
  return http::Response{.status = 501,
                        .body =
                            "the Conclave agent does not support this call: it has only the part of Consul's API "
                            "that service discovery needs\n"};
}

http::Reply RegistryApi::answer_own(const http::Request& request) {
  bool is_renewed = false;
  bool is_refused = false;
  const auto renew = [&](const std::string& service, const Result<>& health) {
    if (parts_.local == nullptr) return false;
    is_refused = parts_.local->is_registered(service) && !may_write(request);
    is_renewed = !is_refused && parts_.local->renew(service, health);
    return is_renewed;
  };
  auto response = server::answer({.agent = parts_.agent, .clock = parts_.clock, .renew = renew}, request);
  if (is_refused) return not_a_writer();
  if (is_renewed) return when_saved(*std::move(response), true);
  return response;
}

http::Reply RegistryApi::write(const http::Request& request) {
  if (request.method != "PUT") {
    return http::Response{.status = 405, .body = "this call needs the method PUT\n", .allow = "PUT"};
  }
  if (!may_write(request)) return not_a_writer();
  if (parts_.local == nullptr) {
    return http::Response{.status = 501, .body = "a replica accepts no registrations: run conclave agent for that\n"};
  }
  if (const auto done = consul::write_agent(*parts_.local, request); !done) return consul::error_response(done.error());
  return when_saved({}, consul::is_heartbeat(request));
}

http::Reply RegistryApi::when_saved(http::Response response, bool is_heartbeat) const {
  if (parts_.saver == nullptr) return response;
  return http::Later([response = std::move(response), is_heartbeat, saver = parts_.saver,
                      changes = parts_.saver->changes()](Duration waited) -> std::optional<http::Response> {
    const std::optional<Result<>> saved = saver->saved(changes);
    if (!saved && waited < (is_heartbeat ? kHeartbeatSaveTimeout : kSaveTimeout)) return std::nullopt;
    if (is_heartbeat || (saved && *saved)) return response;
    return http::Response{
        .status = 500,
        .body = fmt::format("the change is in effect, but a restart may undo it: {}\n",
                            saved ? saved->error().message : "writing the state directory timed out")};
  });
}

}  // namespace conclave::server
