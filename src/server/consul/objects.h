// Machines, services and checks as the JSON objects of Consul's API. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "registry/roster.h"
#include "server/consul/request.h"

namespace conclave::server::consul {

// The name of the gossip group, or "dc1" for the default group.
std::string datacenter_of(const std::string& group);
// The member's ID in the form of a UUID.
std::string node_id(gossip::MemberId id);

Json node_object(const registry::MemberRow& member, std::string_view datacenter);
Json service_object(const registry::Service& service);

// These append to the array `checks`. `version` becomes their ModifyIndex.
void add_liveness_check(const std::string& node, bool is_reachable, uint64_t version, Json* checks);
// Appends nothing if the reason is empty.
void add_machine_maintenance(const std::string& node, const std::string& reason, Json* checks);
// Without `outputs`, only the first critical check has an output, which is the service's reason.
void add_service_checks(const std::string& node, const registry::Service& service, uint64_t version,
                        const std::vector<std::string>& outputs, Json* checks);

}  // namespace conclave::server::consul
