// `conclave proxy`. docs/addons/proxies.md is the manual.
#include <algorithm>
#include <fmt/format.h>
#include <string>

#include "cli/command/command_line.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"
#include "cli/options/tls_files.h"
#include "services/proxy/proxy.h"

namespace conclave::cli {
namespace {

constexpr uint16_t kLockServicePort = 2190;

struct ProxyArguments {
  ProxyProgram program;
  std::string servers;
  std::string listen;
  size_t cache_mib = proxy::Settings().cache_bytes_max >> 20;
  bool insecure = false;
};

int run(ProxyArguments arguments) {
  ProxyProgram& program = arguments.program;
  auto replicas = parse_servers(arguments.servers, kLockServicePort);
  if (!replicas) return refuse("--servers: " + replicas.error().message);
  auto listen = parse_servers(arguments.listen, kLockServicePort);
  if (!listen) return refuse("--listen: " + listen.error().message);
  for (const env::Address& address : *listen) {
    if (std::ranges::find(*replicas, address) == replicas->end()) continue;
    return refuse(env::to_string(address) + " is in both --listen and --servers; --servers must list the replicas");
  }
  if (!program.cell_tls.authorities.empty() && program.tls.certificate.empty() && !arguments.insecure) {
    return refuse(
        "the connection to the cell uses TLS, but clients would connect to this proxy unencrypted: give --listen-cert, "
        "or --insecure if their network is trusted");
  }
  program.settings.replicas = *std::move(replicas);
  program.settings.listen = *std::move(listen);
  program.settings.cache_bytes_max = arguments.cache_mib << 20;
  return exit_status(run_proxy(std::move(program)));
}

}  // namespace

void declare_proxy(CommandLine* command) {
  auto* arguments = command->make<ProxyArguments>();
  ProxyProgram& program = arguments->program;
  add_servers_option(command, &arguments->servers, "the lock service", kLockServicePort);
  command->add_option("--listen", arguments->listen, "TCP and UDP listen addresses for clients (port 2190 if omitted)")
      ->value_name("HOST[:PORT],...")
      ->required();
  command->add_option("--cell", program.settings.cell, "connect only to a cell with this name")->value_name("NAME");
  add_tls_options(command, &program.cell_tls, "cell");
  add_listen_tls_options(command, &program.tls, &arguments->insecure);
  command
      ->add_option("--connections-max", program.settings.connections_max,
                   "maximum concurrent client connections (default 100000)")
      ->range(1, 1'000'000);
  command->add_option("--cache-size", arguments->cache_mib, "memory limit of the proxy's cache (default 256MiB)")
      ->alias("--cache-mib")
      ->unit(settings::kMebibytes)
      ->range(0, 1 << 20);
  add_process_options(command, &program.process);
  command->footer =
      "List the proxy's identity in the replicas' chubby.proxies setting.\n"
      "Exit codes: 0 stopped by SIGINT or SIGTERM; 1 could not start; 2 bad arguments.";
  command->example = "--servers 10.0.0.1,10.0.0.2 --listen 10.0.1.1";
  command->run = [=] { return run(*arguments); };
}

}  // namespace conclave::cli
