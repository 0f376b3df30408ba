#include "admin/shell/members.h"

#include <fmt/ranges.h>
#include <optional>
#include <utility>

#include "admin/shell/text.h"
#include "base/codec/text.h"
#include "base/printing/json.h"
#include "base/result.h"
#include "os/read_file.h"
#include "settings/load.h"
#include "wire/zookeeper/published_members.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::cli {
namespace {

using namespace wire::zookeeper;

// "version host:port,host:port": what a client needs of the list, as ZooKeeper's `config -c` shows it.
Result<std::string> client_addresses(std::string_view text) {
  const auto config = parse_member_config(text);
  if (!config) return std::unexpected(config.error());
  std::string out;
  for (const ServerLine& server : config->servers) {
    if (!server.client || server.witness) continue;
    auto client = *server.client;
    if (client.host.empty()) client.host = "0.0.0.0";
    out += (out.empty() ? "" : ",") + format_host_port(client);
  }
  return fmt::format("{:x} {}", config->version, out);
}

Result<int64_t> parse_version(const std::string& text) {
  if (text == "-1") return -1;  // any
  const auto value = parse_hex<uint64_t>(text);
  if (value && std::in_range<int64_t>(*value)) return static_cast<int64_t>(*value);
  return fail(ErrorKind::invalid_argument, fmt::format("-v: \"{}\" is not a hexadecimal number", text));
}

// The list of servers in `text` as lines of its own.
Result<std::string> new_members(std::string_view text) {
  const auto servers = parse_server_lines(text);
  if (!servers) return std::unexpected(servers.error());
  return format_member_lines(*servers);
}

Result<client::MemberChange> read_change(const Command& command) {
  client::MemberChange change;
  const auto file = command.text("file");
  const auto members = command.text("members");
  change.joining = command.text("add");
  change.leaving = command.text("remove");
  const bool some = change.joining || change.leaving;
  if (int{file.has_value()} + int{members.has_value()} + int{some} != 1) {
    return fail(ErrorKind::invalid_argument, "exactly one of -file, -members or -add/-remove is required");
  }
  if (const auto version = command.text("v")) {
    const auto number = parse_version(*version);
    if (!number) return std::unexpected(number.error());
    change.from_version = *number;
  }
  if (change.joining) {
    if (const auto servers = parse_server_lines(*change.joining); !servers) return std::unexpected(servers.error());
  }
  if (change.leaving) {
    if (const auto ids = parse_server_ids(*change.leaving); !ids) return std::unexpected(ids.error());
  }
  if (some) return change;
  Result<std::string> text = file ? settings::read_text(os::read_whole_file, *file) : *members;
  if (!text) return fail(text.error().kind, fmt::format("{} {}", *file, text.error().message));
  text = new_members(*text);
  if (!text) return std::unexpected(text.error());
  change.new_members = *std::move(text);
  return change;
}

// The lines as they stand, and the version apart.
std::string config_json(const client::NodeData& node) {
  const auto config = parse_member_config(node.data).value_or(MemberConfig());
  std::vector<std::string> lines;
  lines.reserve(config.servers.size());
  for (const ServerLine& server : config.servers) lines.push_back(json_string(format_server_line(server)));
  return fmt::format("{{\"version\":\"{:x}\",\"members\":[{}],\"stat\":{}}}\n", config.version, fmt::join(lines, ","),
                     stat_json(node.stat));
}

}  // namespace

CommandResult run_config(const Command& command, Access& access) {
  const auto node = access.get(kMemberConfigPath, command.has('w'));
  if (!node) return {.error = error_text(node.error(), kMemberConfigPath)};
  if (command.json) return {.output = config_json(*node), .watching = command.has('w')};
  std::string out = stored_members(node->data);
  if (command.has('c')) {
    auto clients = client_addresses(node->data);
    if (!clients) return {.error = fmt::format("{}: {}", kMemberConfigPath, clients.error().message)};
    out = *std::move(clients);
  }
  out += '\n';
  if (command.has('s')) out += stat_text(node->stat);
  return {.output = std::move(out), .watching = command.has('w')};
}

CommandResult run_reconfig(const Command& command, Access& access) {
  const auto change = read_change(command);
  if (!change) return {.error = "reconfig: " + change.error().message};
  const auto node = access.reconfig(*change);
  if (!node) return {.error = "reconfig: " + reconfig_error_text(node.error())};
  if (command.json) return {.output = config_json(*node)};
  std::string out = fmt::format("Committed new configuration:\n{}\n", stored_members(node->data));
  if (command.has('s')) out += stat_text(node->stat);
  return {.output = std::move(out)};
}

std::string reconfig_error_text(client::ErrorCode code) {
  using enum client::ErrorCode;
  switch (code) {
    case reconfig_in_progress:
      return "another membership change is in progress: wait until it is done, then try again";
    case new_config_no_quorum:
      return "the new membership would have no quorum of running, up-to-date replicas: start the missing replicas, "
             "then try again";
    case reconfig_disabled:
      return "changing members is disabled: set cell.reconfig = true (zoo.cfg: reconfigEnabled=true) on every replica";
    case bad_version:
      return "the member list was changed concurrently: check the list, then try again";
    case no_auth:
      return "changing members needs the super user or write permission on /zookeeper/config: use --auth, or addauth "
             "in the shell";
    case bad_arguments:
      return "the cell refused the member list: each server needs ID=host:port1:port2[:role];port3 with unique "
             "addresses, and at least one voter must remain; a cell with keys of the etcd v3 API also refuses a server "
             "whose release does not have that API";
    case unimplemented:
      return "the server does not support membership changes: it is not part of a cell, or its release is too old";
    default:
      return error_text(code, {});
  }
}

}  // namespace conclave::cli
