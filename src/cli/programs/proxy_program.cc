// `conclave proxy`. docs/proxies.md is the manual.
#include <fmt/format.h>
#include <memory>
#include <string>

#include "cli/commands/common_options.h"
#include "cli/programs/one_command.h"
#include "cli/programs/programs.h"
#include "cli/proxy/proxy.h"
#include "cli/terminal/print_text.h"

namespace conclave::cli {
namespace {

constexpr uint16_t kLockServicePort = 2190;

struct ProxyArguments {
  ProxyProgram program;
  blocking::TlsOptions cell_tls;
  std::string servers;
  std::string listen;
  size_t cache_mib = proxy::Settings().cache_bytes_max >> 20;
  bool insecure = false;
};

int run(ProxyArguments arguments) {
  const auto refuse = [](const std::string& why) {
    print_error("conclave proxy: {}\n", why);
    return kExitUsage;
  };
  ProxyProgram& program = arguments.program;
  auto replicas = parse_servers(arguments.servers, kLockServicePort);
  if (!replicas) return refuse("--servers: " + replicas.error().message);
  auto listen = parse_servers(arguments.listen, kLockServicePort);
  if (!listen) return refuse("--listen: " + listen.error().message);
  for (const env::Address& address : *listen) {
    if (std::ranges::find(*replicas, address) == replicas->end()) continue;
    return refuse(env::to_string(address) + " is in --listen and in --servers, which is to name the replicas");
  }
  if (!arguments.cell_tls.authorities.empty()) program.cell_tls = arguments.cell_tls;
  if (program.cell_tls && program.tls.certificate.empty() && !arguments.insecure) {
    return refuse(
        "the cell is reached by TLS, and clients would reach it in the clear through this proxy: give --tls-cert, or "
        "--insecure if their network is trusted");
  }
  program.settings.replicas = *std::move(replicas);
  program.settings.listen = *std::move(listen);
  program.settings.cache_bytes_max = arguments.cache_mib << 20;
  return run_proxy(std::move(program));
}

void add_tls_files(CLI::App* command, ProxyArguments* arguments) {
  const auto add = [&](const char* name, std::string& file, const char* help) {
    return command->add_option(name, file, help)->type_name("FILE");
  };
  blocking::TlsOptions& cell = arguments->cell_tls;
  CLI::Option* const cell_ca =
      add("--cell-ca", cell.authorities, "use TLS to the cell, and trust certificates of these authorities")
          ->envname("CONCLAVE_TLS_CA");
  CLI::Option* const cell_cert =
      add("--cell-cert", cell.certificate, "the certificate by which the cell knows the proxy")
          ->envname("CONCLAVE_TLS_CERT")
          ->needs(cell_ca);
  add("--cell-key", cell.key, "private key of that certificate, if it is in another file")
      ->envname("CONCLAVE_TLS_KEY")
      ->needs(cell_cert);
  ProxyProgram& program = arguments->program;
  CLI::Option* const cert =
      add("--tls-cert", program.tls.certificate, "serve clients by TLS alone, with this certificate");
  add("--tls-key", program.tls.key, "private key of that certificate, if it is in another file")->needs(cert);
  add("--tls-client-ca", program.tls.client_authorities, "accept only clients with a certificate of these authorities")
      ->needs(cert);
  command->add_flag("--insecure", arguments->insecure, "serve clients without TLS though the cell is reached by TLS")
      ->excludes(cert);
}

void add_proxy_command(CLI::App& app, int* exit_code) {
  CLI::App* command = app.add_subcommand(kProxy.name, kProxy.what);
  const auto arguments = std::make_shared<ProxyArguments>();
  ProxyProgram& program = arguments->program;
  add_servers_option(command, &arguments->servers, "clients of the lock service", kLockServicePort);
  command->add_option("--listen", arguments->listen, "addresses for clients, TCP and UDP (port 2190 if omitted)")
      ->option_text("HOST[:PORT],...")
      ->required();
  command->add_option("--cell", program.settings.cell, "refuse a cell with another name")->type_name("NAME");
  add_tls_files(command, arguments.get());
  command
      ->add_option("--connections-max", program.settings.connections_max, "the most clients at a time (default 100000)")
      ->check(CLI::Range(1, 1'000'000));
  command->add_option("--cache-mib", arguments->cache_mib, "memory for cached nodes, in MiB (default 256)")
      ->check(CLI::Range(0, 1 << 20));
  command->add_flag("--core-files", program.core_files, "allow core files and debuggers: both see keys and passwords");
  command->add_option("--log-level", program.log_level, "lowest level to log (default info)")
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}));
  command->add_option("--log-file", program.log_file, "file to log to, instead of standard error")->type_name("FILE");
  command->footer(
      "The replicas must name the proxy in chubby.proxies.\n"
      "Exit codes: 0 stopped by SIGINT or SIGTERM; 1 could not start; 2 bad arguments.");
  command->callback([=] { *exit_code = run(*arguments); });
}

}  // namespace
}  // namespace conclave::cli

int main(int argc, char** argv) {
  return conclave::cli::run_one_command(argc, argv, conclave::cli::add_proxy_command);
}
