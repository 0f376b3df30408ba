#include "services/relay/relay.h"

#include <utility>

#include "base/log.h"
#include "cli/options/tls_files.h"
#include "cli/options/tls_networks.h"
#include "os/open_files.h"
#include "process/process.h"
#include "security/tls/alpn.h"
#include "services/relay/core/relay.h"

namespace conclave::cli {
namespace {

constexpr Duration kDrainTimeout = Duration::seconds(2);  // for the calls under way

Result<std::shared_ptr<const tls::Context>> read_https(const TlsFiles& files) {
  auto context = read_listen_tls(files);
  if (context) tls::accept_http_protocols(**context);
  return context;
}

}  // namespace

Result<> run_relay(RelayProgram program) {
  process::Process process("etcd", program.process);
  if (auto started = process.start(); !started) return started;
  relay::Settings& settings = program.settings;
  os::make_room_for_clients("etcd", 2 * static_cast<int64_t>(settings.limits.connections_max),
                            "--connections-max (each connection needs two file descriptors)");
  const auto to_server = network_to_servers(process, program.server_tls);
  if (!to_server) return std::unexpected(to_server.error());
  const auto for_clients = network_for_clients(process, program.tls, read_https);
  if (!for_clients) return std::unexpected(for_clients.error());
  auto listen = process.world().network().local_addresses(settings.listen);
  if (!listen) return std::unexpected(listen.error());
  settings.listen = *std::move(listen);

  const env::World env = process.world().env();
  relay::Relay relay(env.clock, env.executor, **to_server, settings);
  if (auto listening = relay.listen(**for_clients); !listening) return listening;
  const auto drain = [&] {
    relay.stop();
    process.finish_when([&] { return relay.connections() == 0; }, kDrainTimeout);
  };
  process.on_stop(drain, [&] { process.finish(); });
  process.on_metrics(
      [&] { return std::vector{process::gauge("relay_connections", relay.connections(), "Open client connections")}; });
  for (const env::Address& address : relay.addresses()) {
    log::info("etcd", "listens",
              {{"address", to_string(address)},
               {"tls", program.tls.certificate.empty() ? "no" : "yes"},
               {"server", to_string(settings.server)},
               {"server_tls", program.server_tls.authorities.empty() ? "no" : "yes"}});
  }
  process.run();
  return {};
}

}  // namespace conclave::cli
