#include "server/consul/agent.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "env/address.h"
#include "server/consul/definition.h"
#include "server/consul/objects.h"

namespace conclave::server::consul {
namespace {

using registry::LocalServices;

// --- reads

Json self_object(const registry::Agent& agent, Instant now) {
  const std::vector<registry::MemberRow> members = agent.roster().members(now);
  const auto self = std::ranges::find(members, agent.id(), &registry::MemberRow::id);
  const env::Address address = env::parse_address(agent.address()).value_or(env::Address());
  const std::string datacenter = datacenter_of(agent.group());
  return {
      {"Config",
       {{"Datacenter", datacenter}, {"NodeName", agent.name()}, {"NodeID", node_id(agent.id())}, {"Server", false}}},
      {"Member", {{"Name", agent.name()}, {"Addr", address.host}, {"Port", address.port}, {"Status", 1}}},
      {"Meta", self == members.end() ? Json::object() : node_object(*self, datacenter)["Meta"]}};
}

std::vector<LocalServices::Listed> own_services(const registry::Agent& agent, const LocalServices* local, Instant now) {
  if (local != nullptr) return local->list();
  std::vector<LocalServices::Listed> list;
  for (registry::ServiceRow& row : agent.roster().services_on(agent.id(), now)) {
    list.push_back({.service = std::move(row.service)});
  }
  return list;
}

Json checks_by_id(const registry::Agent& agent, const std::vector<LocalServices::Listed>& services) {
  Json checks = Json::array();
  add_machine_maintenance(agent.name(), agent.maintenance(), &checks);
  for (const auto& [service, outputs] : services) add_service_checks(agent.name(), service, 1, outputs, &checks);
  Json by_id = Json::object();
  for (const Json& check : checks) by_id[check["CheckID"].get<std::string>()] = check;
  return by_id;
}

// --- writes. `id` is the rest of the path.

Result<> register_service(LocalServices& local, const http::Request& request, const std::string& /*id*/) {
  const auto replace_checks = flag(request, "replace-existing-checks");
  if (!replace_checks) return std::unexpected(replace_checks.error());
  return parse_json(request.body).and_then(read_service).and_then([&](registry::ServiceSpec spec) {
    return local.add(std::move(spec), *replace_checks);
  });
}

Result<> register_check(LocalServices& local, const http::Request& request, const std::string& /*id*/) {
  return parse_json(request.body).and_then(read_added_check).and_then([&](AddedCheck added) {
    return local.add_check(added.service_id, std::move(added.check));
  });
}

// Deregistering twice is no error, so that a client can repeat a request whose response was lost.
Result<> unless_missing(Result<> removed) {
  return removed || removed.error().kind == ErrorKind::not_found ? Result<>() : std::move(removed);
}

Result<> deregister_service(LocalServices& local, const http::Request& /*request*/, const std::string& id) {
  return unless_missing(local.remove(id));
}

Result<> deregister_check(LocalServices& local, const http::Request& /*request*/, const std::string& id) {
  if (id.starts_with("_service_maintenance:") || id == "_node_maintenance") {
    return bad_request("use the maintenance call with enable=false to end a maintenance");
  }
  return unless_missing(local.remove_check(id));
}

template <registry::Status status>
Result<> report(LocalServices& local, const http::Request& request, const std::string& id) {
  return local.renew_check(id, {.status = status, .output = parameter(request, "note")});
}

Result<> update_check(LocalServices& local, const http::Request& request, const std::string& id) {
  return parse_json(request.body).and_then(read_check_update).and_then([&](registry::CheckResult result) {
    return local.renew_check(id, std::move(result));
  });
}

// Without an ID, the maintenance is that of the whole machine.
Result<> switch_maintenance(LocalServices& local, const http::Request& request, const std::string& id) {
  if (parameter(request, "enable").empty()) return bad_request("the parameter \"enable\" must be true or false");
  const auto enable = flag(request, "enable");
  if (!enable) return std::unexpected(enable.error());
  std::string reason = registry::one_line(parameter(request, "reason"), registry::kReasonBytesMax);
  if (reason.empty()) reason = "maintenance mode is enabled";
  if (!*enable) reason.clear();
  if (!id.empty()) return local.set_maintenance(id, reason);
  local.set_machine_maintenance(reason);
  return {};
}

struct Write {
  std::string_view path;  // If it ends with a slash, an ID follows.
  Result<> (*run)(LocalServices&, const http::Request&, const std::string& id);
  std::string_view first_parameter = {};
  std::string_view second_parameter = {};
};
constexpr Write kWrites[] = {
    {"/v1/agent/service/register", register_service, "replace-existing-checks"},
    {"/v1/agent/service/deregister/", deregister_service},
    {"/v1/agent/service/maintenance/", switch_maintenance, "enable", "reason"},
    {"/v1/agent/maintenance", switch_maintenance, "enable", "reason"},
    {"/v1/agent/check/register", register_check},
    {"/v1/agent/check/deregister/", deregister_check},
    {"/v1/agent/check/pass/", report<registry::Status::passing>, "note"},
    {"/v1/agent/check/warn/", report<registry::Status::warning>, "note"},
    {"/v1/agent/check/fail/", report<registry::Status::critical>, "note"},
    {"/v1/agent/check/update/", update_check},
};

const Write* find_write(const std::string& path) {
  const auto* const found = std::ranges::find_if(kWrites, [&](const Write& write) {
    return write.path.ends_with('/') ? path.starts_with(write.path) : path == write.path;
  });
  return found == std::end(kWrites) ? nullptr : found;
}

}  // namespace

std::optional<http::Response> read_agent(const registry::Agent& agent, const LocalServices* local, Instant now,
                                         const http::Request& request) {
  const auto id = path_after(request, "/v1/agent/service/");
  Json json = Json::object();
  if (request.path == "/v1/agent/self") {
    json = self_object(agent, now);
  } else if (request.path == "/v1/catalog/datacenters") {
    json = Json::array({datacenter_of(agent.group())});
  } else if (request.path == "/v1/status/leader") {
    // There is no leader, but clients take this call for the health of Consul, and every agent answers by itself.
    json = agent.address();
  } else if (request.path == "/v1/status/peers") {
    json = Json::array({agent.address()});
  } else if (request.path == "/v1/agent/checks") {
    json = checks_by_id(agent, own_services(agent, local, now));
  } else if (request.path == "/v1/agent/services" || id) {
    for (const auto& listed : own_services(agent, local, now))
      json[listed.service.api_id()] = service_object(listed.service);
  } else {
    return std::nullopt;
  }
  if (request.method != "GET" && request.method != "HEAD") {
    return http::Response{.status = 405, .body = "this call needs the method GET\n", .allow = "GET, HEAD"};
  }
  if (const auto known = check_parameters(request, {}); !known) return error_response(known.error());
  if (id && !json.contains(*id))
    return http::Response{.status = 404, .body = "this agent has no service with this ID\n"};
  return json_response(request, id ? json[*id] : json);
}

bool is_write(const http::Request& request) {
  return find_write(request.path) != nullptr;
}

bool is_heartbeat(const http::Request& request) {
  const Write& write = *find_write(request.path);
  return write.run == update_check || write.first_parameter == "note";
}

Result<> write_agent(LocalServices& local, const http::Request& request) {
  const Write& write = *find_write(request.path);
  if (auto known = check_parameters(request, {write.first_parameter, write.second_parameter}); !known) return known;
  const std::string id = request.path.substr(write.path.size());
  if (id.empty() && write.path.ends_with('/')) return bad_request("the ID is missing at the end of the path");
  return write.run(local, request, id);
}

}  // namespace conclave::server::consul
