#include "admin/session/named_servers.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <utility>

#include "admin/session/ask.h"
#include "admin/session/cell_run.h"
#include "cli/options/addresses.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::cli {
namespace {

constexpr Duration kPatience = Duration::seconds(2);

// Who names the servers of one command knows which. With the usual port among them nobody is asked.
bool may_be_others(const std::string& text, const std::vector<env::Address>& servers, uint16_t usual_port) {
  const char* const variable = std::getenv(kServersVariable);
  return variable != nullptr && text == variable &&
         std::ranges::none_of(servers, [&](const env::Address& server) { return server.port == usual_port; });
}

std::vector<env::Address> ask_lock_service(const std::vector<env::Address>& servers) {
  CellOptions options;
  options.quiet = true;
  options.servers = servers;
  options.patience = kPatience;
  options.patience_is_for_all = true;
  std::string text;
  run_on_cell(std::move(options), [&text](CellRun& run) {
    run.service().open("/zookeeper/config", {}, [&](const chubby::Outcome<chubby::Opened>& opened) {
      if (!opened) return run.finish(kCellRefused);
      run.service().get_contents(opened->handle, [&](const chubby::Outcome<chubby::Contents>& read) {
        if (read) text = read->contents;
        run.finish(kCellDone);
      });
    });
    return nullptr;
  });
  std::vector<env::Address> clients;
  const auto members = wire::zookeeper::parse_member_config(text);
  if (!members) return clients;
  for (const wire::zookeeper::ServerLine& member : members->servers) {
    const bool everywhere = !member.client || member.client->host.empty() || member.client->host == "0.0.0.0";
    if (member.witness || (everywhere && member.peers.empty())) continue;
    clients.push_back({.host = everywhere ? member.peers.front().host : member.client->host,
                       .port = member.client ? member.client->port : kZooKeeperPort});
  }
  return clients;
}

}  // namespace

Result<std::vector<env::Address>> zookeeper_servers(const std::string& text, const TlsFiles& files) {
  auto servers = parse_servers(text);
  if (!servers || !files.authorities.empty() || !may_be_others(text, *servers, kZooKeeperPort)) return servers;
  const auto cell = ask_replicas(*servers, nullptr, kPatience);
  const bool others = cell && std::ranges::any_of(cell->replicas, &ReplicaReport::is_foreign) &&
                      std::ranges::none_of(cell->replicas, &ReplicaReport::serves);
  if (!others) return servers;
  auto clients = ask_lock_service(*servers);
  return clients.empty() ? *std::move(servers) : std::move(clients);
}

Result<std::vector<env::Address>> lock_servers(const std::string& text, const TlsFiles& files) {
  auto servers = parse_servers(text, kChubbyPort);
  if (!servers || !may_be_others(text, *servers, kChubbyPort)) return servers;
  const auto tls = read_tls(files);
  if (!tls) return servers;  // the command reports the error when it connects
  const auto cell = ask_replicas(*servers, *tls, kPatience);
  if (!cell) return servers;
  for (const ReplicaReport& replica : cell->replicas) {
    if (auto named = parse_servers(replica.status.services.lock_addresses, kChubbyPort)) return named;
  }
  return servers;
}

}  // namespace conclave::cli
