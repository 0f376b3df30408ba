#include "server/consul/objects.h"

#include <fmt/format.h>
#include <map>
#include <utility>

namespace conclave::server::consul {
namespace {

// Clients recognize the checks for liveness and maintenance by their IDs.
Json check_object(const std::string& node, const std::string& id, const std::string& name, registry::Status status,
                  std::string_view type, uint64_t version) {
  return {{"Node", node},
          {"CheckID", id},
          {"Name", name},
          {"Status", status_text(status)},
          {"Notes", ""},
          {"Output", ""},
          {"ServiceID", ""},
          {"ServiceName", ""},
          {"ServiceTags", Json::array()},
          {"Type", type},
          {"Definition", Json::object()},
          {"CreateIndex", 1},
          {"ModifyIndex", version}};
}

}  // namespace

std::string datacenter_of(const std::string& group) {
  return group == "default" ? "dc1" : group;
}

std::string node_id(gossip::MemberId id) {
  const std::string hex = fmt::format("{:016x}", id.value);
  return fmt::format("{}-{}-{}-0000-000000000000", hex.substr(0, 8), hex.substr(8, 4), hex.substr(12));
}

Json node_object(const registry::MemberRow& member, std::string_view datacenter) {
  return {{"ID", node_id(member.id)},
          {"Node", member.name},
          {"Address", member.host},
          {"Datacenter", datacenter},
          {"TaggedAddresses", {{"lan", member.host}, {"wan", member.host}}},
          {"Meta", std::map<std::string, std::string>(member.tags.begin(), member.tags.end())},
          {"CreateIndex", 1},
          {"ModifyIndex", 1}};
}

Json service_object(const registry::Service& service) {
  return {{"ID", service.api_id()},
          {"Service", service.api_name()},
          {"Tags", service.tags},
          {"Address", service.address},
          {"Meta", service.meta},
          {"Port", service.port},
          {"Weights", {{"Passing", 1}, {"Warning", 1}}},
          {"EnableTagOverride", false}};
}

void add_liveness_check(const std::string& node, bool is_reachable, uint64_t version, Json* checks) {
  const auto status = is_reachable ? registry::Status::passing : registry::Status::critical;
  checks->push_back(check_object(node, "serfHealth", "Serf Health Status", status, "", version));
  if (!is_reachable) checks->back()["Output"] = "the machine's agent does not respond";
}

void add_machine_maintenance(const std::string& node, const std::string& reason, Json* checks) {
  if (reason.empty()) return;
  checks->push_back(
      check_object(node, "_node_maintenance", "Node Maintenance Mode", registry::Status::critical, "maintenance", 1));
  checks->back()["Notes"] = reason;
}

void add_service_checks(const std::string& node, const registry::Service& service, uint64_t version,
                        const std::vector<std::string>& outputs, Json* checks) {
  const auto add = [&](const std::string& id, const std::string& name, registry::Status status,
                       std::string_view type) -> Json& {
    Json check = check_object(node, id, name.empty() ? fmt::format("Service '{}' check", service.api_name()) : name,
                              status, type, version);
    check["ServiceID"] = service.api_id();
    check["ServiceName"] = service.api_name();
    check["ServiceTags"] = service.tags;
    return checks->emplace_back(std::move(check));
  };
  bool is_explained = service.maintenance;
  if (service.maintenance) {
    add("_service_maintenance:" + service.api_id(), "Service Maintenance Mode", registry::Status::critical,
        "maintenance")["Notes"] = service.reason;
  }
  for (size_t i = 0; i < service.checks.size(); ++i) {
    const std::map<registry::CheckKind, std::string_view> types{{registry::CheckKind::tcp, "tcp"},
                                                                {registry::CheckKind::http, "http"},
                                                                {registry::CheckKind::command, "script"},
                                                                {registry::CheckKind::ttl, "ttl"}};
    const registry::CheckState& state = service.checks[i];
    Json& check =
        add(service.check_id(i), state.name, state.status, types.contains(state.kind) ? types.at(state.kind) : "");
    check["Notes"] = state.notes;
    if (!outputs.empty()) {
      check["Output"] = outputs[i];
    } else if (state.status == registry::Status::critical && !std::exchange(is_explained, true)) {
      check["Output"] = service.reason;
    }
  }
  // Replicas, and agents up to 0.3.0, announce only the health of the whole service.
  if (!service.passing && !service.maintenance && service.checks.empty()) {
    add("service:" + service.api_id(), "", registry::Status::critical, "")["Output"] = service.reason;
  }
}

}  // namespace conclave::server::consul
