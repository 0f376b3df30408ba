#include "services/proxy/proxy.h"

#include <utility>

#include "base/log.h"
#include "cli/options/tls_networks.h"
#include "client/blocking/tls/encryption.h"
#include "os/open_files.h"
#include "process/process.h"
#include "services/proxy/core/proxy.h"

namespace conclave::cli {
namespace {

constexpr Duration kFiguresEvery = Duration::seconds(60);
constexpr Duration kDrainTimeout = Duration::seconds(1);

void log_figures(const proxy::Proxy& proxy) {
  const proxy::Figures& figures = proxy.figures();
  log::info("proxy", "figures",
            {{"connections", proxy.connections()},
             {"cache_bytes", proxy.cache_bytes()},
             {"links", figures.links},
             {"sessions", figures.sessions},
             {"turned_away", figures.turned_away},
             {"leases", figures.leases},
             {"renewals", figures.renewals},
             {"calls_relayed", figures.calls_relayed},
             {"cache_hits", figures.cache_hits},
             {"drops", figures.drops}});
}

void schedule_figures(os::Loop& loop, const proxy::Proxy& proxy) {
  loop.schedule(kFiguresEvery, [&] {
    if (proxy.connections() > 0) log_figures(proxy);
    schedule_figures(loop, proxy);
  });
}

std::vector<process::Metric> metrics_of(const proxy::Proxy& proxy) {
  const proxy::Figures& figures = proxy.figures();
  return {process::gauge("proxy_connections", proxy.connections(), "Open client connections"),
          process::gauge("proxy_cache_bytes", proxy.cache_bytes(), "Bytes in the proxy's cache"),
          process::counter("proxy_calls_relayed", figures.calls_relayed,
                           "Client requests that the proxy forwarded to the master"),
          process::counter("proxy_cache_hits", figures.cache_hits, "Client requests answered from the proxy's cache"),
          process::counter("proxy_clients_refused", figures.turned_away, "Clients that the proxy refused")};
}

}  // namespace

Result<> run_proxy(ProxyProgram program) {
  process::Process process("proxy", program.process);
  if (auto started = process.start(); !started) return started;
  proxy::Settings& settings = program.settings;
  os::make_room_for_clients("proxy", static_cast<int64_t>(settings.connections_max), "--connections-max");
  if (const TlsFiles& files = program.cell_tls; !files.authorities.empty()) {
    auto encryption = blocking::make_encryption({files.authorities, files.certificate, files.key});
    if (!encryption) return fail(encryption.error().kind, "TLS to the cell: " + encryption.error().message);
    settings.encryption = *std::move(encryption);
  }
  const auto network = network_for_clients(process, program.tls);
  if (!network) return std::unexpected(network.error());
  auto listen = process.world().network().local_addresses(settings.listen);
  if (!listen) return std::unexpected(listen.error());
  settings.listen = *std::move(listen);

  const env::World env = process.world().env();
  proxy::Proxy proxy({.clock = env.clock, .executor = env.executor, .network = env.network, .entropy = env.entropy},
                     settings);
  if (auto listening = proxy.listen(**network); !listening) return listening;
  const auto drain = [&] {
    log_figures(proxy);
    proxy.stop();
    process.finish_when([&] { return proxy.connections() == 0; }, kDrainTimeout);
  };
  process.on_stop(drain, [&] { process.finish(); });
  process.on_metrics([&] { return metrics_of(proxy); });
  for (const env::Address& address : proxy.addresses()) {
    log::info("proxy", "listens",
              {{"address", env::to_string(address)},
               {"tls", program.tls.certificate.empty() ? "no" : "yes"},
               {"cell_tls", settings.encryption ? "yes" : "no"}});
  }
  schedule_figures(process.world().loop(), proxy);
  process.run();
  return {};
}

}  // namespace conclave::cli
