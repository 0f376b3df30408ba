#include "admin/member/list.h"

#include <algorithm>
#include <fmt/ranges.h>

#include "admin/member/plan.h"
#include "base/printing/json.h"
#include "base/printing/layout.h"

namespace conclave::cli {
namespace {

using namespace wire::zookeeper;

std::vector<std::string> peers_of(const ServerLine& server) {
  std::vector<std::string> out;
  out.reserve(server.peers.size());
  for (const auto& peer : server.peers) out.push_back(format_host_port(peer));
  return out;
}

// What the member says of itself.
ReplicaReport report_of(const ServerLine& server, const CellReport& cell) {
  const auto address = client_address_of(server);
  const bool is_relayed = std::ranges::any_of(cell.replicas, &ReplicaReport::is_relayed);
  if (const ReplicaReport* const own = cell.find(server.id); own != nullptr && (is_relayed || !address)) return *own;
  if (is_relayed)
    return {.reach = health::Reach::unreachable, .error = "not reachable: it does not answer this replica"};
  const auto found = std::ranges::find_if(cell.replicas, [&](const ReplicaReport& r) { return r.address == address; });
  std::string problem = "the member list has no client address for this member";
  if (found != cell.replicas.end()) {
    const int64_t id = found->status.id.value_or(server.id);
    if (id == server.id) return *found;
    problem = fmt::format("replica {} answers at the address of this member", id);
  }
  return {.reach = health::Reach::unreachable, .error = std::move(problem)};
}

}  // namespace

std::optional<env::Address> client_address_of(const ServerLine& server) {
  if (!server.client) return std::nullopt;
  env::Address address{.host = server.client->host, .port = server.client->port};
  const bool everywhere = address.host.empty() || address.host == "0.0.0.0" || address.host == "::";
  if (everywhere && !server.peers.empty()) address.host = server.peers.front().host;
  return address;
}

std::vector<env::Address> client_addresses_of(const MemberConfig& config) {
  std::vector<env::Address> out;
  for (const ServerLine& server : config.servers) {
    if (const auto address = client_address_of(server)) out.push_back(*address);
  }
  return out;
}

std::vector<env::Address> secure_addresses(std::vector<env::Address> listed, const std::vector<env::Address>& given) {
  const auto is_given = [&](const env::Address& address) { return std::ranges::find(given, address) != given.end(); };
  std::vector<std::string> hosts;
  hosts.reserve(listed.size());
  for (const env::Address& address : listed) hosts.push_back(address.host);
  std::ranges::sort(hosts);
  const bool one_each = std::ranges::adjacent_find(hosts) == hosts.end();
  if (given.empty() || !one_each || std::ranges::any_of(listed, is_given)) return listed;
  for (env::Address& address : listed) address.port = given.front().port;
  return listed;
}

wire::admin::MemberChange change_of_members(const CellReport& cell) {
  for (const ReplicaReport* leader : cell.leaders()) {
    if (!leader->status.change.text.empty()) return leader->status.change;
  }
  return {};
}

std::string members_text(const MemberList& list) {
  std::vector<std::vector<std::string>> rows = {{"ID", "ROLE", "STATE", "PEER", "CLIENT"}};
  std::string notes;
  for (const ServerLine& server : list.config.servers) {
    const ReplicaReport report = report_of(server, list.cell);
    const auto client = client_address_of(server);
    rows.push_back({std::to_string(server.id), std::string(role_of(server)),
                    std::string(report.works() ? report.mode() : "-"),
                    fmt::format("{}", fmt::join(peers_of(server), "|")), client ? env::to_string(*client) : "-"});
    if (!report.works()) notes += fmt::format("member {}: {}\n", server.id, report.problem());
  }
  std::string out = columns_text(rows) + notes + fmt::format("version: {:x}\n", list.config.version);
  if (const std::string change = change_of_members(list.cell).text; !change.empty()) out += "change: " + change + "\n";
  return out;
}

std::string members_json(const MemberList& list) {
  const std::string change = change_of_members(list.cell).text;
  std::string out = fmt::format("{{\"version\": \"{:x}\", \"change\": {}, \"members\": [", list.config.version,
                                change.empty() ? "null" : json_string(change));
  std::string_view separator;
  for (const ServerLine& server : list.config.servers) {
    const ReplicaReport report = report_of(server, list.cell);
    const auto client = client_address_of(server);
    std::vector<std::string> peers;
    for (const std::string& peer : peers_of(server)) peers.push_back(json_string(peer));
    out += fmt::format(
        "{}{{\"id\": {}, \"role\": \"{}\", \"peers\": [{}], \"election_port\": {}, \"client\": {}, \"serves\": {}, "
        "\"mode\": {}, \"problem\": {}, \"line\": {}}}",
        separator, server.id, role_of(server), fmt::join(peers, ", "), server.election_port,
        client ? json_string(env::to_string(*client)) : "null", report.serves(), json_string(report.mode()),
        json_string(report.problem()), json_string(format_server_line(server)));
    separator = ", ";
  }
  return out + "]}\n";
}

std::string change_json(const std::vector<std::string>& done, const MemberConfig& config) {
  std::vector<std::string> lines, members;
  for (const std::string& line : done) lines.push_back(json_string(line));
  for (const ServerLine& server : config.servers) members.push_back(json_string(format_server_line(server)));
  return fmt::format("{{\"done\": [{}], \"version\": \"{:x}\", \"members\": [{}]}}\n", fmt::join(lines, ", "),
                     config.version, fmt::join(members, ", "));
}

}  // namespace conclave::cli
