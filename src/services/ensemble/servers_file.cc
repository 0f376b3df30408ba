#include "services/ensemble/servers_file.h"

#include <algorithm>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <vector>

#include "admin/subtree/text_file.h"
#include "base/codec/text.h"
#include "os/read_file.h"
#include "settings/load.h"
#include "settings/properties.h"

namespace conclave::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kServers[] = {"server.", "group", "weight", "dynamicConfigFile", "peerType"};

bool begins_with_any(std::string_view key, const auto& beginnings) {
  return std::ranges::any_of(beginnings, [key](std::string_view beginning) { return key.starts_with(beginning); });
}

// As ZooKeeper sorts its lines; without the version, which may not stand in the file that zoo.cfg names.
std::string lines_of(const wire::apache::QuorumConfig& servers, bool with_version) {
  std::vector<std::string> lines;
  for (const settings::Property& property : settings::parse_properties(format_quorum_config(servers))) {
    if (with_version || property.key != "version") lines.push_back(property.key + "=" + property.value);
  }
  std::ranges::sort(lines);
  return fmt::format("{}\n", fmt::join(lines, "\n"));
}

}  // namespace

Result<> ServersFile::write(const std::string& path, std::string_view text) const {
  std::error_code error;
  const fs::file_status like = fs::status(zoo_cfg_, error);
  auto written = write_whole(path, [text](FILE* out) { fmt::print(out, "{}", text); });
  if (written && fs::exists(like)) fs::permissions(path, like.permissions(), error);
  return written;
}

Result<> ServersFile::operator()(const wire::apache::QuorumConfig& servers, bool in_force) const {
  const std::string next = zoo_cfg_ + ".dynamic.next";
  if (!in_force) return write(next, lines_of(servers, true));

  const std::string file = fmt::format("{}.dynamic.{:x}", zoo_cfg_, servers.members.version);
  if (auto written = write(file, lines_of(servers, false)); !written) return written;
  const auto old = settings::read_text(os::read_whole_file, zoo_cfg_);
  if (!old) return fail(old.error().kind, zoo_cfg_ + ": " + old.error().message);
  const auto properties = settings::parse_properties(*old);
  if (std::ranges::any_of(properties,
                          [](const settings::Property& property) { return property.key.starts_with("server."); })) {
    if (auto kept = write(zoo_cfg_ + ".bak", *old); !kept) return kept;
  }
  const auto& all = servers.members.servers;
  const auto self = std::ranges::find(all, self_, &wire::zookeeper::ServerLine::id);
  const bool has_client_port = self != all.end() && self->client;
  std::error_code error;
  const std::string path = fs::canonical(file, error).string();
  if (auto written = write(zoo_cfg_, with_servers_elsewhere(*old, path, has_client_port)); !written) return written;
  fs::remove(next, error);
  return {};
}

std::string with_servers_elsewhere(std::string_view zoo_cfg, std::string_view file, bool has_client_port) {
  std::vector<std::string_view> lines;
  for (std::string_view rest = zoo_cfg; !rest.empty();) lines.push_back(take_until('\n', &rest));
  std::vector<bool> goes(lines.size());
  for (const settings::Property& property : settings::parse_properties(zoo_cfg)) {
    const bool of_servers = begins_with_any(property.key, kServers);
    const bool of_clients = has_client_port && property.key.starts_with("clientPort");
    if (!of_servers && !of_clients) continue;
    for (int line = property.line; line <= property.last_line; ++line) goes[static_cast<size_t>(line) - 1] = true;
  }
  std::string out;
  for (size_t i = 0; i < lines.size(); ++i) {
    if (!goes[i]) out.append(lines[i]) += '\n';
  }
  return out + fmt::format("dynamicConfigFile={}\n", file);
}

}  // namespace conclave::cli
