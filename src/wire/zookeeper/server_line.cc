#include "wire/zookeeper/server_line.h"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"

namespace conclave::wire::zookeeper {
namespace {

std::string_view trim(std::string_view text) {
  return trimmed(text, " \t\r\n\f");
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (;;) {
    const size_t at = text.find(separator);
    parts.push_back(trim(text.substr(0, at)));
    if (at == std::string_view::npos) return parts;
    text.remove_prefix(at + 1);
  }
}

// Splits "host:a:b" at its colons; a bracketed host is one part, without its brackets.
Result<std::vector<std::string_view>> split_host_and_ports(std::string_view text) {
  if (const size_t scheme = text.find("://"); scheme != std::string_view::npos) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("\"{}\" is not a valid address: write it without {}", text, text.substr(0, scheme + 3)));
  }
  if (!text.starts_with('[')) return split(text, ':');
  const size_t close = text.find(']');
  if (close == std::string_view::npos) {
    return fail(ErrorKind::invalid_argument, fmt::format("\"{}\" has a bracket that is not closed", text));
  }
  std::vector<std::string_view> parts = {text.substr(1, close - 1)};
  const std::string_view rest = text.substr(close + 1);
  if (rest.empty()) return parts;
  if (!rest.starts_with(':')) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("the address \"{}\" has no colon after the bracket that closes the IPv6 host", text));
  }
  const auto ports = split(rest.substr(1), ':');
  parts.insert(parts.end(), ports.begin(), ports.end());
  return parts;
}

Result<uint16_t> parse_port(std::string_view text, std::string_view what) {
  const auto value = parse_number<uint16_t>(text);
  if (!value || *value == 0) {
    return fail(ErrorKind::invalid_argument, fmt::format("the {} \"{}\" is not a number from 1 to 65535", what, text));
  }
  return *value;
}

Result<std::string> parse_host(std::string_view text) {
  if (text.empty()) return fail(ErrorKind::invalid_argument, "the host is missing");
  if (text.find_first_of(" \t") != std::string_view::npos) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("the host \"{}\" contains a space: separate hosts with commas", text));
  }
  // What would end the host where it is written into a list of servers.
  constexpr std::string_view kSeparators = "[],=";
  if (std::ranges::any_of(text, [&](char c) {
        const auto byte = static_cast<unsigned char>(c);
        return byte <= ' ' || byte == 0x7F || kSeparators.find(c) != std::string_view::npos;
      })) {
    return fail(ErrorKind::invalid_argument, fmt::format("the host \"{}\" is malformed", text));
  }
  return std::string(text);
}

enum class Role : uint8_t { participant, observer, witness };

Result<Role> parse_role(std::string_view text) {
  const std::string word = lower_case(text);
  if (word == "participant") return Role::participant;
  if (word == "observer") return Role::observer;
  if (word == "witness") return Role::witness;
  return fail(ErrorKind::invalid_argument,
              fmt::format("the role \"{}\" is not participant, observer or witness", text));
}

struct PeerPart {
  HostPort address;
  uint16_t election_port = 0;
  std::optional<Role> role;
};

Result<PeerPart> parse_peer_part(std::string_view text) {
  const auto parts = split_host_and_ports(text);
  if (!parts) return std::unexpected(parts.error());
  if (parts->size() < 3 || parts->size() > 4) {
    return fail(
        ErrorKind::invalid_argument,
        fmt::format("\"{}\" does not have the form host:peer:election[:role]; an IPv6 address needs brackets", text));
  }
  auto host = parse_host((*parts)[0]);
  if (!host) return std::unexpected(host.error());
  const auto peer_port = parse_port((*parts)[1], "peer port");
  if (!peer_port) return std::unexpected(peer_port.error());
  const auto election_port = parse_port((*parts)[2], "election port");
  if (!election_port) return std::unexpected(election_port.error());

  PeerPart part{.address = {*std::move(host), *peer_port}, .election_port = *election_port, .role = {}};
  if (parts->size() == 4) {
    const auto role = parse_role((*parts)[3]);
    if (!role) return std::unexpected(role.error());
    part.role = *role;
  }
  return part;
}

Result<HostPort> parse_client_part(std::string_view text) {
  const auto parts = split_host_and_ports(text);
  if (!parts) return std::unexpected(parts.error());
  if (parts->size() > 2) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("\"{}\" after the semicolon does not have the form [clienthost:]clientport", text));
  }
  HostPort address;
  if (parts->size() == 2) {
    auto host = parse_host(parts->front());
    if (!host) return std::unexpected(host.error());
    address.host = *std::move(host);
  }
  const auto port = parse_port(parts->back(), "client port");
  if (!port) return std::unexpected(port.error());
  address.port = *port;
  return address;
}

Result<int64_t> parse_id(std::string_view text) {
  const auto id = text.starts_with('-') ? std::nullopt : parse_number<int64_t>(text);
  if (id) return *id;
  return fail(ErrorKind::invalid_argument, fmt::format("the id \"{}\" is not a non-negative integer", text));
}

Result<ServerLine> parse_item(std::string_view item) {
  const size_t equals = item.find('=');
  const auto refuse = [&](std::string_view why) {
    return fail(ErrorKind::invalid_argument, fmt::format("\"{}\": {}", item, why));
  };
  if (equals == std::string_view::npos) return refuse("expected the form server.N=host:peer:election");
  constexpr std::string_view kPrefix = "server.";
  std::string_view key = trim(item.substr(0, equals));
  if (key.starts_with(kPrefix)) key.remove_prefix(kPrefix.size());
  const auto id = parse_id(key);
  if (!id) return refuse(id.error().message);
  auto server = parse_server_value(item.substr(equals + 1));
  if (!server) return refuse(server.error().message);
  server->id = *id;
  return server;
}

// The value of "version=...", if this line is one.
std::optional<std::string_view> version_of(std::string_view line) {
  const size_t equals = line.find('=');
  if (equals == std::string_view::npos || trim(line.substr(0, equals)) != "version") return std::nullopt;
  return trim(line.substr(equals + 1));
}

constexpr std::string_view kWitnessNote = "#witness.";

// Takes the comment that follows the line of a witness; passes over any other one.
void take_witness_note(std::string_view comment, std::vector<ServerLine>* servers) {
  if (servers->empty()) return;
  ServerLine& server = servers->back();
  const std::string key = fmt::format("{}{}=", kWitnessNote, server.id);
  if (!comment.starts_with(key)) return;
  server.witness = true;
  if (auto client = parse_client_part(comment.substr(key.size()))) server.client = *std::move(client);
}

std::string bracketed(const std::string& host) {
  return host.find(':') == std::string::npos ? host : fmt::format("[{}]", host);
}

std::string format_client(const HostPort& client) {
  return fmt::format("{}:{}", client.host.empty() ? "0.0.0.0" : bracketed(client.host), client.port);
}

}  // namespace

Result<HostPort> parse_host_port(std::string_view text) {
  const auto parts = split_host_and_ports(trim(text));
  if (!parts) return std::unexpected(parts.error());
  if (parts->size() != 2) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("\"{}\" does not have the form host:port; an IPv6 address needs brackets", trim(text)));
  }
  auto host = parse_host(parts->front());
  if (!host) return std::unexpected(host.error());
  const auto port = parse_port(parts->back(), "port");
  if (!port) return std::unexpected(port.error());
  return HostPort{*std::move(host), *port};
}

std::string format_host_port(const HostPort& address) {
  return fmt::format("{}:{}", bracketed(address.host), address.port);
}

Result<ServerLine> parse_server_value(std::string_view value) {
  const auto halves = split(trim(value), ';');
  if (halves.size() > 2) return fail(ErrorKind::invalid_argument, "the server line has more than one semicolon");

  ServerLine server;
  std::optional<Role> role;
  for (const std::string_view text : split(halves[0], '|')) {
    auto part = parse_peer_part(text);
    if (!part) return std::unexpected(part.error());
    if (part->role && role && *part->role != *role) {
      return fail(ErrorKind::invalid_argument, "the addresses of one server have different roles");
    }
    if (part->role) role = part->role;
    if (server.election_port == 0) server.election_port = part->election_port;
    server.peers.push_back(std::move(part->address));
  }
  server.observer = role == Role::observer;
  server.witness = role == Role::witness;

  if (halves.size() == 2) {
    auto client = parse_client_part(halves[1]);
    if (!client) return std::unexpected(client.error());
    server.client = *std::move(client);
  }
  return server;
}

Result<std::vector<ServerLine>> parse_server_lines(std::string_view text) {
  std::vector<ServerLine> servers;
  for (const std::string_view line : split(text, '\n')) {
    if (line.starts_with('#')) {
      take_witness_note(line, &servers);
      continue;
    }
    for (const std::string_view item : split(line, ',')) {
      if (item.empty() || version_of(item)) continue;
      auto server = parse_item(item);
      if (!server) return std::unexpected(server.error());
      if (std::ranges::find(servers, server->id, &ServerLine::id) != servers.end()) {
        return fail(ErrorKind::invalid_argument, fmt::format("\"{}\": server {} is named twice", item, server->id));
      }
      servers.push_back(*std::move(server));
    }
  }
  return servers;
}

Result<std::vector<int64_t>> parse_server_ids(std::string_view text) {
  std::vector<int64_t> ids;
  for (const std::string_view item : split(text, ',')) {
    if (item.empty()) continue;
    const auto id = parse_id(item);
    if (!id) return std::unexpected(id.error());
    if (std::ranges::find(ids, *id) != ids.end()) {
      return fail(ErrorKind::invalid_argument, fmt::format("server {} is named twice", *id));
    }
    ids.push_back(*id);
  }
  return ids;
}

std::string format_server_line(const ServerLine& server) {
  std::string text = fmt::format("server.{}=", server.id);
  const std::string_view role = server.observer ? "observer" : server.witness ? "witness" : "participant";
  std::string_view separator;
  for (const HostPort& peer : server.peers) {
    text += fmt::format("{}{}:{}:{}", separator, format_host_port(peer),
                        server.election_port != 0 ? server.election_port : peer.port, role);
    separator = "|";
  }
  if (server.client) text += ";" + format_client(*server.client);
  return text;
}

Result<MemberConfig> parse_member_config(std::string_view text) {
  auto servers = parse_server_lines(text);
  if (!servers) return std::unexpected(servers.error());
  std::optional<uint64_t> version;
  for (const std::string_view line : split(text, '\n')) {
    const auto digits = version_of(line);
    if (!digits) continue;
    if (version) return fail(ErrorKind::invalid_argument, "the member list has two version lines");
    version = parse_hex<uint64_t>(*digits);
    if (!version) {
      return fail(ErrorKind::invalid_argument, fmt::format("the version \"{}\" is not a hexadecimal number", *digits));
    }
  }
  if (!version) return fail(ErrorKind::invalid_argument, "the member list has no version line");
  return MemberConfig{.servers = *std::move(servers), .version = *version};
}

std::string format_member_lines(const std::vector<ServerLine>& servers) {
  std::string text;
  for (ServerLine server : servers) {
    std::string note;
    if (std::exchange(server.witness, false)) {
      const std::optional<HostPort> client = std::exchange(server.client, std::nullopt);
      note = fmt::format("{}{}={}\n", kWitnessNote, server.id, client ? format_client(*client) : "");
    }
    text += format_server_line(server) + "\n" + note;
  }
  return text;
}

std::string format_member_config(const MemberConfig& config) {
  return format_member_lines(config.servers) + fmt::format("version={:x}", config.version);
}

}  // namespace conclave::wire::zookeeper
