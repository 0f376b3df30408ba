// conclave-gateway: the lock service over gRPC. docs/develop/gateway.md is the manual.
#include <string>

#include "cli/command/command_line.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"
#include "cli/options/tls_files.h"
#include "env/address.h"
#include "services/gateway/gateway_program.h"
#include "settings/server_line.h"

namespace conclave::cli {
namespace {

constexpr uint16_t kServerPort = 2190;

struct GatewayArguments {
  GatewayProgram program;
  TlsFiles cell_tls;
  std::string servers;
  std::string listen = "127.0.0.1:2290";
};

int start_gateway(GatewayArguments arguments) {
  auto& [program, cell_tls, servers, listen] = arguments;
  auto addresses = parse_servers(servers, kServerPort);
  if (!addresses) return refuse(addresses.error());
  program.servers = *std::move(addresses);
  // Port 0 is no address of a server, but one to listen on.
  const bool any_port = listen.ends_with(":0");
  auto address = settings::parse_address(any_port ? listen.substr(0, listen.size() - 1) + "1" : listen);
  if (!address) return refuse("--listen: " + address.error().message);
  program.listening.address = *std::move(address);
  if (any_port) program.listening.address.port = 0;
  if (const auto good = check(program.listening); !good) return refuse(good.error());
  if (env::is_every_address(program.groups_host) || env::parse_address(program.groups_host)) {
    return refuse("--groups: expected one address of this machine, without a port: '" + program.groups_host + "'");
  }
  if (!cell_tls.authorities.empty()) program.cell_tls = {cell_tls.authorities, cell_tls.certificate, cell_tls.key};
  return exit_status(run_gateway(program));
}

}  // namespace

void declare_gateway(CommandLine* command) {
  auto* arguments = command->make<GatewayArguments>();
  GatewayProgram& program = arguments->program;
  add_servers_option(command, &arguments->servers, "the lock service", kServerPort);
  command->add_option("--cell", program.cell, "connect only to a cell with this name")->value_name("NAME");
  add_tls_options(command, &arguments->cell_tls, "cell");
  command
      ->add_option("--listen", arguments->listen,
                   "address for gRPC clients (default 127.0.0.1:2290; port 0 picks a free port)")
      ->value_name("HOST:PORT");
  command->add_option("--listen-cert", program.listening.certificate, "PEM file with the gateway's certificate chain")
      ->alias("--tls-cert")
      ->existing_file();
  command->add_option("--listen-key", program.listening.key, "PEM file with the gateway's private key")
      ->alias("--tls-key")
      ->existing_file();
  command
      ->add_option("--tls-client-ca", program.listening.client_ca,
                   "require client certificates signed by a CA in this PEM file")
      ->existing_file();
  command->add_flag("--insecure", program.listening.insecure,
                    "allow unencrypted connections on an address that other machines can reach");
  command->add_option("--sessions", program.settings.sessions_max, "maximum concurrent client sessions (default 10000)")
      ->range(1, 100'000);
  command
      ->add_option("--client-timeout", program.settings.client_timeout,
                   "heartbeat timeout for sessions without their own TTL (default 12s)")
      ->unit(settings::kMilliseconds)
      ->range(500, 600'000);
  command
      ->add_option("--grace", program.settings.grace,
                   "how long clients wait for an unreachable cell before abandoning their session (default 45s)")
      ->unit(settings::kMilliseconds)
      ->range(500, 600'000);
  command->add_option("--groups", program.groups_host, "listen address for process group messaging (default 127.0.0.1)")
      ->value_name("HOST");
  add_process_options(command, &program.process);
  command->footer =
      "See docs/develop/gateway.md. Exit codes: 0 stopped by SIGINT or SIGTERM; 1 could not start; 2 bad arguments.";
  command->example = "--servers 10.0.0.1,10.0.0.2,10.0.0.3";
  command->run = [=] { return start_gateway(*arguments); };
}

}  // namespace conclave::cli
