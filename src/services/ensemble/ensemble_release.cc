#include "services/ensemble/ensemble_release.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <fmt/format.h>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "admin/migrate/check.h"
#include "admin/migrate/core/advice.h"
#include "admin/subtree/text_file.h"
#include "base/log.h"
#include "env/address.h"
#include "os/read_file.h"

namespace conclave::cli {
namespace {

// A server whose line has no client port is assumed to have the same one as this server.
std::vector<env::Address> client_addresses_of_others(const server::Configuration& configuration) {
  std::vector<env::Address> addresses;
  for (const settings::MemberSetting& member : configuration.cell.members) {
    if (member.id == configuration.self().id) continue;
    env::Address address{member.peer_addresses.front().host, static_cast<uint16_t>(configuration.clients.port)};
    if (member.client_listed) {
      const env::Address& listed = *member.client_address;
      address.port = listed.port;
      if (!listed.host.empty() && listed.host != "0.0.0.0" && listed.host != "::") address.host = listed.host;
    }
    addresses.push_back(address);
  }
  return addresses;
}

// Servers do not report their release during an election, which they hold just when this server replaces the leader.
std::optional<migrate::Release> ask_for_release(const std::vector<env::Address>& others,
                                                std::optional<migrate::Release> stored, bool waits) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  for (;;) {
    const auto answers = ask_ensemble(others, Duration::seconds(2)).value_or(std::vector<migrate::ServerAnswers>());
    const auto found = migrate::release_to_follow(answers, stored);
    const bool any_runs = std::ranges::any_of(answers, [](const auto& server) { return server.srvr.has_value(); });
    if (found || !waits || !any_runs || std::chrono::steady_clock::now() > deadline) return found;
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
}

std::string release_file(const server::Configuration& configuration) {
  return configuration.replica.data_directory + "/conclave-zookeeper-release";
}

}  // namespace

std::optional<wire::zookeeper::Release> stored_release(const server::Configuration& configuration) {
  return wire::zookeeper::parse_release(os::read_whole_file(release_file(configuration)).value_or(""));
}

std::optional<wire::zookeeper::Release> release_of_local_server(const server::Configuration& configuration) {
  const std::string& host = configuration.clients.address;
  const env::Address local{host.empty() || env::is_every_address(host) ? "127.0.0.1" : host,
                           static_cast<uint16_t>(configuration.clients.port)};
  return configuration.tls.only ? std::nullopt : ask_for_release({local}, std::nullopt, /*waits=*/true);
}

wire::zookeeper::Release find_ensemble_release(const server::Configuration& configuration, bool waits) {
  const std::string file = release_file(configuration);
  const auto stored = stored_release(configuration);
  const auto found = ask_for_release(client_addresses_of_others(configuration), stored, waits);
  if (!found) {
    log::warning("server",
                 "cannot detect the ensemble's ZooKeeper version; emulating 3.8.0, where `exists` needs no permission: "
                 "set conclave.clients.zookeeper_release in zoo.cfg");
    return wire::zookeeper::kDefaultRelease;
  }
  const std::string text = to_string(*found);
  log::info("server", "this server emulates the ZooKeeper release that the rest of the ensemble runs",
            {{"release", text}});
  if (found != stored) {
    const auto written = write_whole(file, [&](FILE* out) { fmt::print(out, "{}\n", text); });
    if (!written)
      log::warning("server", "cannot save the ensemble's detected ZooKeeper version to disk",
                   {{"reason", written.error().message}});
  }
  return *found;
}

}  // namespace conclave::cli
