// `conclave etcd grpc`. docs/tools.md is the manual.
#pragma once

#include <CLI/CLI.hpp>
#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <string>

#include "cli/commands/addresses.h"
#include "cli/commands/commands.h"
#include "cli/relay/relay.h"
#include "cli/terminal/print_text.h"
#include "env/address.h"
#include "wire/http/server.h"

namespace conclave::cli {

struct GrpcArguments {
  RelayProgram program;
  blocking::TlsOptions server_tls;
  std::string server;
  std::string listen = "127.0.0.1";
  size_t buffers_mib = relay::Limits().buffer_bytes_max >> 20;
  bool insecure = false;
};

inline Result<RelayProgram> relay_program(GrpcArguments arguments) {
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
    return refuse(fmt::format("--server {} is where this command listens; give the replica's etcd.port, another port",
                              to_string(*server)));
  }
  RelayProgram& program = arguments.program;
  if (!arguments.server_tls.authorities.empty()) program.server_tls = arguments.server_tls;
  if (program.server_tls && program.tls.certificate.empty() && !arguments.insecure) {
    return refuse(
        "the server is reached by TLS, and clients would reach it in the clear: give --tls-cert, or "
        "--insecure if their network is trusted");
  }
  program.settings.server = *server;
  program.settings.listen = *std::move(listen);
  program.settings.limits.buffer_bytes_max = arguments.buffers_mib << 20;
  return std::move(program);
}

inline void add_grpc_tls_options(CLI::App* command, GrpcArguments* arguments) {
  const auto add = [command](const char* name, std::string& file, const char* help) {
    return command->add_option(name, file, help)->type_name("FILE");
  };
  constexpr const char* kKeyHelp = "private key of that certificate, if it is in another file";
  ServingFiles& own = arguments->program.tls;
  CLI::Option* const cert = add("--tls-cert", own.certificate, "serve clients by TLS alone, with this certificate");
  add("--tls-key", own.key, kKeyHelp)->needs(cert);
  add("--tls-client-ca", own.client_authorities, "accept only clients with a certificate of these authorities")
      ->needs(cert);
  blocking::TlsOptions& server = arguments->server_tls;
  CLI::Option* const server_ca =
      add("--server-ca", server.authorities, "use TLS to the server, and trust certificates of these authorities");
  CLI::Option* const server_cert =
      add("--server-cert", server.certificate, "the certificate to show to the server")->needs(server_ca);
  add("--server-key", server.key, kKeyHelp)->needs(server_cert);
  command->add_flag("--insecure", arguments->insecure, "serve clients without TLS though the server is reached by TLS")
      ->excludes(cert);
}

inline void add_etcd_grpc_command(CLI::App* etcd, int* exit_code) {
  CLI::App* command = etcd->add_subcommand("grpc", "serve the etcd v3 API of one replica by gRPC, and by JSON too");
  const auto arguments = std::make_shared<GrpcArguments>();
  RelayProgram& program = arguments->program;
  command->add_option("--server", arguments->server, "the replica, with its etcd.port")
      ->option_text("HOST:PORT")
      ->required();
  command->add_option("--listen", arguments->listen, "addresses for clients (default 127.0.0.1:2379)")
      ->option_text("HOST[:PORT],...");
  add_grpc_tls_options(command, arguments.get());
  command
      ->add_option("--connections-max", program.settings.limits.connections_max,
                   "the most clients at a time (default 9000)")
      ->check(CLI::Range(1, 1'000'000));
  command
      ->add_option("--buffers-mib", arguments->buffers_mib,
                   "memory for messages on their way, in MiB, above which the client with the most is dropped "
                   "(default 1024)")
      ->check(CLI::Range(8, 1 << 20));
  command->add_flag("--core-files", program.core_files, "allow core files and debuggers: both see keys and passwords");
  command->add_option("--log-level", program.log_level, "lowest level to log (default info)")
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}));
  command->add_option("--log-file", program.log_file, "file to log to, instead of standard error")->type_name("FILE");
  command->footer(
      "Run one beside each replica, and set the replica's etcd.url to where clients reach it.\n"
      "Exit codes: 0 stopped by SIGINT or SIGTERM; 1 could not start; 2 bad arguments.");
  command->callback([arguments, exit_code] {
    auto checked = relay_program(*arguments);
    if (!checked) print_error("conclave etcd grpc: {}\n", checked.error().message);
    *exit_code = checked ? run_relay(*std::move(checked)) : kExitUsage;
  });
}

}  // namespace conclave::cli
