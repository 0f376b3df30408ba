// conclave-gateway: the lock service over gRPC. docs/gateway.md is the manual.
#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <signal.h>
#include <string>

#include "base/version/version.h"
#include "cli/commands/commands.h"
#include "cli/commands/common_options.h"
#include "cli/gateway/gateway_program.h"
#include "cli/manual/describe.h"
#include "cli/manual/help.h"
#include "cli/manual/questions.h"
#include "cli/terminal/print_text.h"
#include "env/address.h"
#include "settings/server_line.h"

namespace {

using namespace conclave;
using namespace conclave::cli;

int refuse(std::string_view why) {
  print_error("conclave-gateway: {}\n", why);
  return static_cast<int>(GatewayExit::bad_arguments);
}

}  // namespace

int main(int argc, char** argv) {
  signal(SIGPIPE, SIG_IGN);
  constexpr uint16_t kServerPort = 2190;
  GatewayProgram program;
  blocking::TlsOptions cell_tls;
  std::string servers, listen = "127.0.0.1:2290";
  int64_t client_timeout_ms = program.settings.client_timeout.ms(), grace_ms = program.settings.grace.ms();

  CLI::App app("The lock service of a Conclave cell over gRPC (docs/gateway.md)", "conclave-gateway");
  prepare_help(app);
  app.set_version_flag("--version,-V", "conclave-gateway " + build_name());
  add_servers_option(&app, &servers, "clients of the lock service", kServerPort);
  app.add_option("--cell", program.cell, "refuse a cell with another name")->type_name("NAME");
  CLI::Option* const cell_ca = app.add_option("--cell-ca", cell_tls.authorities,
                                              "use TLS to the cell, and trust certificates of these authorities")
                                   ->envname("CONCLAVE_TLS_CA");
  CLI::Option* const cell_cert = app.add_option("--cell-cert", cell_tls.certificate, "our own certificate for the cell")
                                     ->envname("CONCLAVE_TLS_CERT");
  CLI::Option* const cell_key =
      app.add_option("--cell-key", cell_tls.key, "private key of the certificate, if it is in another file")
          ->envname("CONCLAVE_TLS_KEY");
  for (CLI::Option* const option : {cell_ca, cell_cert, cell_key}) option->type_name("FILE");
  cell_cert->needs(cell_ca);
  cell_key->needs(cell_cert);
  app.add_option("--listen", listen, "address for gRPC clients (default 127.0.0.1:2290; port 0: a free one)")
      ->option_text("HOST:PORT");
  app.add_option("--tls-cert", program.listening.certificate, "certificate chain of the gateway, PEM")
      ->check(CLI::ExistingFile);
  app.add_option("--tls-key", program.listening.key, "private key of the certificate, PEM")->check(CLI::ExistingFile);
  app.add_option(
         "--tls-client-ca", program.listening.client_ca,
         "file with the authorities of client certificates, PEM; only clients with such a certificate are accepted")
      ->check(CLI::ExistingFile);
  app.add_flag("--insecure", program.listening.insecure, "allow plaintext on an address that other machines can reach");
  app.add_option("--sessions", program.settings.sessions_max, "the most clients at a time (default 10000)")
      ->check(CLI::Range(1, 100'000));
  app.add_option("--client-timeout", client_timeout_ms,
                 "how long a session is kept after its client was last heard from, in ms (default 12000)")
      ->check(CLI::Range(500, 600'000));
  app.add_option("--grace", grace_ms,
                 "grace period: how long clients in jeopardy wait before their session is lost, in ms (default 45000)")
      ->check(CLI::Range(500, 600'000));
  app.add_option("--groups", program.groups_host,
                 "address of this machine at which the members of process groups reach the clients (default 127.0.0.1)")
      ->type_name("HOST");
  app.add_flag("--core-files", program.core_files, "allow core files and debuggers: both see keys and passwords");
  app.add_option("--log-level", program.log_level, "lowest level to log (default info)")
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}, CLI::ignore_case));
  app.add_option("--log-file", program.log_file, "file to log to, instead of standard error")->type_name("FILE");
  app.footer("Exit codes: 0 stopped by a signal; 1 could not start; 2 bad arguments.");
  if (is_question(argc, argv)) return answer_question(describe(app), argv);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : static_cast<int>(GatewayExit::bad_arguments);
  }

  auto addresses = parse_servers(servers, kServerPort);
  if (!addresses) return refuse(addresses.error().message);
  program.servers = *std::move(addresses);
  // Port 0 is no address of a server, but one to listen on.
  const bool any_port = listen.ends_with(":0");
  auto address = settings::parse_address(any_port ? listen.substr(0, listen.size() - 1) + "1" : listen);
  if (!address) return refuse("--listen: " + address.error().message);
  program.listening.address = *std::move(address);
  if (any_port) program.listening.address.port = 0;
  if (const auto good = check(program.listening); !good) return refuse(good.error().message);
  if (env::is_every_address(program.groups_host) || env::parse_address(program.groups_host)) {
    return refuse("--groups: one address of this machine, without a port: '" + program.groups_host + "'");
  }
  if (!cell_tls.authorities.empty()) program.cell_tls = std::move(cell_tls);
  program.settings.client_timeout = Duration::millis(client_timeout_ms);
  program.settings.grace = Duration::millis(grace_ms);
  return static_cast<int>(run_gateway(program));
}
