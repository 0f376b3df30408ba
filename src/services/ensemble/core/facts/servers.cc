#include "services/ensemble/core/facts/servers.h"

#include <algorithm>
#include <utility>

#include "base/server_number.h"
#include "state/txn/member_number.h"

namespace conclave::ensemble {

using wire::zookeeper::HostPort;
using wire::zookeeper::ServerLine;

namespace {

// Where other servers reach it.
std::vector<HostPort> addresses(const ServerLine& server) {
  std::vector<HostPort> all = server.peers;
  all.push_back({server.peers.front().host, server.election_port});
  return all;
}

bool is_complete(const ServerLine& server) {
  return !server.peers.empty() && server.election_port != 0 && server.client;
}

bool collide(const ServerLine& one, const ServerLine& other) {
  const std::vector<HostPort> theirs = addresses(other);
  return std::ranges::any_of(addresses(one),
                             [&](const HostPort& own) { return std::ranges::find(theirs, own) != theirs.end(); });
}

}  // namespace

ServerLine line_of(const state::ReconfigRequest::Joining& member) {
  ServerLine line{.id = state::number_of(member.id, member.address),
                  .peers = {},
                  .election_port = member.address.election_port,
                  .observer = !member.voter,
                  .client = {},
                  .witness = member.witness};
  for (const state::HostPort& peer : member.address.peers) {
    if (peer.port != 0) line.peers.push_back({peer.host, peer.port});
  }
  if (const auto& client = member.address.client) line.client = {client->host, client->port};
  return line;
}

std::expected<wire::apache::QuorumConfig, state::Code> changed_servers(const wire::apache::QuorumConfig& now,
                                                                       const state::ReconfigRequest& change,
                                                                       int64_t leader) {
  const auto bad = std::unexpected(state::Code::bad_arguments);
  if (change.version != state::kAnyVersion && change.version != static_cast<int64_t>(now.members.version)) {
    return std::unexpected(state::Code::bad_version);
  }
  if (!now.groups.empty()) return bad;
  if (std::ranges::any_of(change.joining, &state::ReconfigRequest::Joining::witness)) return bad;  // ZooKeeper has none

  std::vector<ServerLine> servers;
  if (!change.whole) servers = now.members.servers;
  for (const ReplicaId id : change.leaving) {
    std::erase_if(servers, [id](const ServerLine& server) { return replica_id_of(server.id) == id; });
  }
  for (const auto& joining : change.joining) {
    ServerLine line = line_of(joining);
    if (!is_complete(line)) return bad;
    std::erase_if(servers, [&](const ServerLine& server) { return server.id == line.id; });
    if (std::ranges::any_of(servers, [&](const ServerLine& server) { return collide(line, server); })) return bad;
    servers.push_back(std::move(line));
  }
  std::ranges::sort(servers, {}, &ServerLine::id);
  if (std::ranges::count(servers, false, &ServerLine::observer) < 2) return bad;

  const auto before = std::ranges::find(now.members.servers, leader, &ServerLine::id);
  const auto behind = std::ranges::find(servers, leader, &ServerLine::id);
  if (before != now.members.servers.end() && behind != servers.end() && addresses(*before) != addresses(*behind)) {
    return bad;
  }
  return wire::apache::QuorumConfig{.members = {.servers = std::move(servers)}, .groups = {}, .weights = {}};
}

}  // namespace conclave::ensemble
