// `conclave etcd grpc`. docs/develop/etcd.md is the manual.

#include <algorithm>
#include <fmt/format.h>
#include <string>

#include "cli/command/command_line.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"
#include "cli/options/tls_files.h"
#include "env/address.h"
#include "services/relay/relay.h"
#include "wire/http/server.h"

namespace conclave::cli {

namespace {

struct GrpcArguments {
  RelayProgram program;
  std::string server;
  std::string listen = "127.0.0.1";
  size_t buffers_mib = relay::Limits().buffer_bytes_max >> 20;
  bool insecure = false;
};

Result<RelayProgram> relay_program(GrpcArguments arguments) {
  constexpr uint16_t kEtcdPort = 2379;
  const auto refuse = [](std::string why) { return fail(ErrorKind::invalid_argument, std::move(why)); };
  for (const std::string& text : {arguments.server, arguments.listen}) {
    if (text.contains("://")) return refuse(fmt::format("{} is a URL: write HOST:PORT", text));
  }
  const auto server = one_address("--server", arguments.server, kEtcdPort);
  if (!server) return std::unexpected(server.error());
  auto listen = parse_servers(arguments.listen, kEtcdPort);
  if (!listen) return refuse("--listen: " + listen.error().message);
  const auto is_server = [&](const env::Address& own) {
    const bool is_here = env::is_every_address(own.host) && http::is_loopback(server->host);
    return own.port == server->port && (own.host == server->host || is_here);
  };
  if (std::ranges::any_of(*listen, is_server)) {
    return refuse(
        fmt::format("--server {} is this command's own listen address; give the replica's etcd.port, which must be a "
                    "different port",
                    to_string(*server)));
  }
  RelayProgram& program = arguments.program;
  if (!program.server_tls.authorities.empty() && program.tls.certificate.empty() && !arguments.insecure) {
    return refuse(
        "the connection to the server uses TLS, but clients would connect unencrypted: give --listen-cert, or "
        "--insecure if their network is trusted");
  }
  program.settings.server = *server;
  program.settings.listen = *std::move(listen);
  program.settings.limits.buffer_bytes_max = arguments.buffers_mib << 20;
  return std::move(program);
}

}  // namespace

void declare_etcd_grpc(CommandLine* command) {
  auto* arguments = command->make<GrpcArguments>();
  RelayProgram& program = arguments->program;
  command->add_option("--server", arguments->server, "host and etcd.port of the replica to forward requests to")
      ->value_name("HOST:PORT")
      ->required();
  command->add_option("--listen", arguments->listen, "addresses for clients (default 127.0.0.1:2379)")
      ->value_name("HOST[:PORT],...");
  add_tls_options(command, &program.server_tls, "server");
  // CONCLAVE_TLS_CA and the like describe the other ports of a replica, not its etcd port.
  for (Option& option : command->options) option.variable.clear();
  add_listen_tls_options(command, &program.tls, &arguments->insecure);
  command
      ->add_option("--connections-max", program.settings.limits.connections_max,
                   "maximum concurrent client connections (default 9000)")
      ->range(1, 1'000'000);
  command
      ->add_option("--buffer-size", arguments->buffers_mib,
                   "memory limit for all connection buffers; when exceeded, the connection that buffers most is closed "
                   "(default 1GiB)")
      ->alias("--buffers-mib")
      ->unit(settings::kMebibytes)
      ->range(8, 1 << 20);
  add_process_options(command, &program.process);
  command->footer =
      "A replica serves gRPC itself, so this relay is optional. If you use it, run one for each replica, and set the "
      "replica's etcd.url to the URL at which clients reach the relay.\n"
      "Exit codes: 0 stopped by SIGINT or SIGTERM; 1 could not start; 2 bad arguments.";
  command->example = "--server 127.0.0.1:2378 --listen 127.0.0.1:2379";
  command->run = [=] {
    auto checked = relay_program(*arguments);
    return checked ? exit_status(run_relay(*std::move(checked))) : refuse(checked.error());
  };
}

}  // namespace conclave::cli
