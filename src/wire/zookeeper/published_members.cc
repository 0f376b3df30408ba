#include "wire/zookeeper/published_members.h"

#include <algorithm>
#include <fmt/format.h>

namespace conclave::wire::zookeeper {

bool has_election_port(const ServerLine& server) {
  return server.election_port != 0 && std::ranges::count(server.peers, server.election_port, &HostPort::port) == 0;
}

std::string published_members(std::string_view stored, bool standalone_enabled) {
  const auto servers = parse_server_lines(stored);
  if (!servers) return std::string(stored);
  const auto is_invalid = [](const ServerLine& server) {
    const std::string& host = server.peers.front().host;
    return !server.witness && (!has_election_port(server) || host == "0.0.0.0" || host == "::");
  };
  const bool hide_all = (standalone_enabled && servers->size() == 1) || std::ranges::any_of(*servers, is_invalid);
  std::string text = fmt::format("\n{}", stored);
  size_t line = 0;
  for (const ServerLine& server : *servers) {
    line = text.find(fmt::format("\nserver.{}=", server.id), line);
    if (line != std::string::npos && (hide_all || server.witness)) text.insert(line + 1, ",");
  }
  return text.substr(1);
}

std::string stored_members(std::string_view published) {
  std::string text;
  for (const char c : published) {
    const bool begins_line = text.empty() || text.back() == '\n';
    if (c != ',' || !begins_line) text += c;
  }
  return text;
}

}  // namespace conclave::wire::zookeeper
