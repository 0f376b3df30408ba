#include "wire/apache/quorum_config.h"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <optional>

#include "base/codec/text.h"

namespace conclave::wire::apache {
namespace {

constexpr std::string_view kGroup = "group.";
constexpr std::string_view kWeight = "weight.";

std::optional<int64_t> parse_id(std::string_view text) {
  return parse_number<int64_t>(text, 0);
}

// "group.1=1:2" or "weight.1=1".
bool parse_line(std::string_view line, QuorumConfig* out) {
  const bool is_group = line.starts_with(kGroup);
  const size_t equals = line.find('=');
  if (equals == std::string_view::npos) return false;
  const size_t prefix = (is_group ? kGroup : kWeight).size();
  const auto id = parse_id(line.substr(prefix, equals - prefix));
  std::string_view value = line.substr(equals + 1);
  if (!id) return false;
  if (!is_group) {
    const auto weight = parse_id(value);
    if (weight) out->weights.push_back({.server = *id, .weight = *weight});
    return weight.has_value();
  }
  ServerGroup group{.id = *id, .servers = {}};
  for (;;) {
    const size_t colon = value.find(':');
    const auto server = parse_id(value.substr(0, colon));
    if (!server) return false;
    group.servers.push_back(*server);
    if (colon == std::string_view::npos) break;
    value.remove_prefix(colon + 1);
  }
  out->groups.push_back(std::move(group));
  return true;
}

// The election ports of a valid line such as "server.1=a:2888:3888|b:2889:3889;2181".
std::vector<uint16_t> election_ports(std::string_view line) {
  std::vector<uint16_t> ports;
  line = line.substr(line.find('=') + 1);
  line = line.substr(0, line.find(';'));
  while (!line.empty()) {
    std::string_view address = take_until('|', &line);
    address.remove_prefix(std::min(address.find(']') + 1, address.size()));  // what an IPv6 address ends with
    address.remove_prefix(address.find(':') + 1);
    address.remove_prefix(address.find(':') + 1);
    ports.push_back(parse_number<uint16_t>(address.substr(0, address.find(':'))).value_or(0));
  }
  return ports;
}

std::string format_line(const QuorumConfig& config, const zookeeper::ServerLine& server) {
  const auto elections = config.elections(server);
  std::string text;
  for (size_t i = 0; i < elections.size(); ++i) {
    zookeeper::ServerLine one = server;
    one.peers = {server.peers[i]};
    one.election_port = elections[i].port;
    if (i + 1 < elections.size()) one.client.reset();
    const std::string line = format_server_line(one);
    text += i == 0 ? line : "|" + line.substr(line.find('=') + 1);
  }
  return text;
}

}  // namespace

std::vector<zookeeper::HostPort> QuorumConfig::elections(const zookeeper::ServerLine& server) const {
  const auto ports = election_ports.find(server.id);
  std::vector<zookeeper::HostPort> out;
  for (const zookeeper::HostPort& peer : server.peers) {
    const bool own = ports != election_ports.end() && out.size() < ports->second.size();
    out.push_back({.host = peer.host, .port = own ? ports->second[out.size()] : server.election_port});
  }
  return out;
}

Result<QuorumConfig> parse_quorum_config(std::string_view text) {
  QuorumConfig config;
  std::string members;  // the other lines
  while (!text.empty()) {
    const std::string_view line = take_line(&text);
    if (!line.starts_with(kGroup) && !line.starts_with(kWeight)) {
      members.append(line) += '\n';
      if (!line.contains('|')) continue;
      if (const auto server = zookeeper::parse_server_lines(line); server && !server->empty()) {
        config.election_ports[server->front().id] = election_ports(line);
      }
    } else if (!parse_line(line, &config)) {
      return fail(ErrorKind::invalid_argument,
                  fmt::format("\"{}\" has neither the form group.N=M:M... nor weight.N=M", line));
    }
  }
  auto parsed = zookeeper::parse_member_config(members);
  if (!parsed) return std::unexpected(parsed.error());
  config.members = *std::move(parsed);
  return config;
}

std::string format_quorum_config(const QuorumConfig& config) {
  std::string text;
  for (const auto& server : config.members.servers) text += format_line(config, server) + "\n";
  for (const auto& group : config.groups)
    text += fmt::format("{}{}={}\n", kGroup, group.id, fmt::join(group.servers, ":"));
  for (const auto& [server, weight] : config.weights) text += fmt::format("{}{}={}\n", kWeight, server, weight);
  return text + fmt::format("version={:x}", config.members.version);
}

}  // namespace conclave::wire::apache
