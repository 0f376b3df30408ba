#include "services/ensemble/ensemble_file.h"

#include <algorithm>
#include <fmt/format.h>
#include <string_view>

#include "base/codec/text.h"
#include "server/options.h"
#include "settings/spelling/scalars.h"

namespace conclave::cli {
namespace {

std::string_view without_prefix(std::string_view key) {
  constexpr std::string_view kPrefix = "zookeeper.";
  return key.starts_with(kPrefix) ? key.substr(kPrefix.size()) : key;
}

// The last part of zoo.cfg.dynamic.100000000; 0 if there is none.
uint64_t version_of(std::string_view file) {
  return parse_hex<uint64_t>(file.substr(file.rfind('.') + 1)).value_or(0);
}

wire::zookeeper::ServerLine line_of(const settings::MemberSetting& member) {
  wire::zookeeper::ServerLine line;
  line.id = member.id;
  for (const env::Address& peer : member.peer_addresses) line.peers.push_back({peer.host, peer.port});
  line.election_port = member.election_port;
  line.observer = !member.voter;
  if (member.client_listed) line.client = {member.client_address->host, member.client_address->port};
  return line;
}

// Their ports, each once, on all interfaces.
ensemble::Addresses everywhere(ensemble::Addresses addresses) {
  for (env::Address& address : addresses) address.host.clear();
  std::ranges::sort(addresses);
  const auto [first, last] = std::ranges::unique(addresses);
  addresses.erase(first, last);
  return addresses;
}

}  // namespace

ensemble::MemberSettings member_settings(const server::Configuration& configuration,
                                         const std::vector<settings::Property>& properties, const std::string& file,
                                         bool finishes, settings::Problems* problems) {
  const settings::MemberSetting& self = configuration.self();
  const server::ReplicaSettings& replica = configuration.replica;
  for (const settings::MemberSetting& member : configuration.cell.members) {
    if (member.witness)
      problems->error(
          member.where,
          "a ZooKeeper ensemble cannot have witnesses (Conclave voters that store only recent log entries)");
  }
  const int64_t tick_ms = configuration.clients.options.tick_time_ms;
  ensemble::MemberSettings settings{.self = self.id,
                                    .servers = {},
                                    .election_listen = {},
                                    .election_addresses = {},
                                    .quorum_listen = self.peer_addresses,
                                    .takes_servers = configuration.cell.reconfig,
                                    .tick = Duration::millis(tick_ms),
                                    .init_limit = std::max<int64_t>(replica.join_warning.ms() / tick_ms, 1),
                                    .sync_limit = std::max<int64_t>(replica.options.serving_grace.ms() / tick_ms, 1),
                                    .buffer_bytes_max = 2 * configuration.clients.options.limits.frame_bytes_max,
                                    .evaluation = server::evaluator_settings(configuration)};

  std::string more;  // of the list of servers, which `configuration` does not have
  uint64_t version = 0;
  settings.evaluation.extended_types = false;    // the others delete such nodes if they do not have them
  settings.evaluation.disabled_schemes.clear();  // The others may have providers that only their JVM flags name.
  settings.reap_every = replica.options.container_check_interval;
  settings.finishes_unasked = finishes;
  for (const settings::Property& property : properties) {
    const std::string_view key = without_prefix(property.key);
    const bool on = settings::parse_boolean(property.value).value_or(false);
    if (key.starts_with("group.") || key.starts_with("weight.")) {
      more += fmt::format("{}={}\n", key, property.value);
    }
    const bool has_several_addresses = key.starts_with("server.") && property.value.contains('|');
    if (has_several_addresses) more += fmt::format("{}={}\n", key, property.value);
    if (key == "dynamicConfigFile") version = version_of(property.value);
    if (key == "extendedTypesEnabled") settings.evaluation.extended_types = on;
    if (key == "oraclePath") {
      problems->error({file, property.line}, "oraclePath: this server does not support a quorum oracle");
    }
    // Without ZooKeeper servers, nobody has local sessions until the cell starts.
    if (on && key == "localSessionsEnabled" && !finishes) {
      problems->error({file, property.line}, "localSessionsEnabled: local sessions are supported only with --finish");
    }
  }
  auto servers = wire::apache::parse_quorum_config(more + fmt::format("version={:x}", version));
  if (!servers) {
    problems->error({file, 0}, servers.error().message);
    return settings;
  }
  settings.servers = *std::move(servers);
  settings.servers.members.servers.clear();
  for (const settings::MemberSetting& member : configuration.cell.members) {
    settings.servers.members.servers.push_back(line_of(member));
  }
  for (const auto& election : settings.servers.elections(line_of(self))) {
    settings.election_addresses.push_back({.host = election.host, .port = election.port});
  }
  settings.election_listen = settings.election_addresses;
  if (replica.listen_on_all_addresses) {
    settings.election_listen = everywhere(settings.election_listen);
    settings.quorum_listen = everywhere(settings.quorum_listen);
  }
  return settings;
}

}  // namespace conclave::cli
