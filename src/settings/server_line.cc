#include "settings/server_line.h"

#include <utility>

#include "settings/spelling/scalars.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::settings {
namespace {

env::Address to_address(wire::zookeeper::HostPort from) {
  return {.host = std::move(from.host), .port = from.port};
}

// As ZooKeeper passes over a role or a client port that was left empty, which templates do.
std::string_view without_empty_end(std::string_view value) {
  value = trim(value);
  if (value.ends_with(';')) value = trim(value.substr(0, value.size() - 1));
  if (value.ends_with(':')) value = trim(value.substr(0, value.size() - 1));
  return value;
}

}  // namespace

Result<MemberSetting> parse_server_value(std::string_view value) {
  auto server = wire::zookeeper::parse_server_value(without_empty_end(value));
  if (!server) return std::unexpected(server.error());
  MemberSetting member;
  for (auto& peer : server->peers) member.peer_addresses.push_back(to_address(std::move(peer)));
  member.election_port = server->election_port;
  member.voter = !server->observer;
  member.witness = server->witness;
  if (server->client) {
    member.client_address = to_address(*std::move(server->client));
    member.client_listed = true;
  }
  return member;
}

Result<env::Address> parse_address(std::string_view text) {
  auto address = wire::zookeeper::parse_host_port(text);
  if (!address) return std::unexpected(address.error());
  return to_address(*std::move(address));
}

}  // namespace conclave::settings
