#include <fmt/format.h>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "cli/commands/cell_arguments.h"
#include "cli/commands/commands.h"
#include "cli/dns/dns.h"
#include "cli/terminal/print_text.h"
#include "os/log/log_line.h"
#include "os/log/log_sink.h"
#include "server/configuration.h"

namespace conclave::cli {
namespace {

using frontend::dns::ServerOptions;

constexpr uint16_t kDnsPort = 53;
constexpr int64_t kTtlMax = 604'800;  // a week

struct DnsArguments {
  std::vector<std::string> listen;
  std::vector<std::string> zones;
  std::vector<std::string> registries;
  std::vector<std::string> name_servers = {"ns"};
  int64_t ttl_s = 0;
  int64_t patience_ms = 2'000;
  size_t queries_max = ServerOptions().queries_max;
  size_t connections_max = ServerOptions().connections_max;
  int64_t idle_ms = 10'000;
  std::string log_level = "info";
  std::string log_file;
};

Result<ServerOptions> server_options(const DnsArguments& arguments) {
  ServerOptions options;
  for (const std::string& text : arguments.listen) {
    auto addresses = parse_servers(text, kDnsPort);
    if (!addresses) return fail(ErrorKind::invalid_argument, fmt::format("--listen: {}", addresses.error().message));
    for (env::Address& address : *addresses) options.listen.push_back(std::move(address));
  }
  for (const std::string& text : arguments.zones) {
    auto zone = frontend::dns::parse_zone(text);
    if (!zone) return fail(ErrorKind::invalid_argument, fmt::format("--zone: {}", zone.error().message));
    options.responder.zones.push_back(*std::move(zone));
  }
  for (const std::string& text : arguments.registries) {
    auto registry = frontend::dns::parse_registry(text, server::kAgentPort);
    if (!registry) return fail(ErrorKind::invalid_argument, fmt::format("--registry: {}", registry.error().message));
    options.responder.registries.push_back(*std::move(registry));
  }
  if (options.responder.zones.empty() && options.responder.registries.empty()) {
    return fail(ErrorKind::invalid_argument, "give a zone by --zone or --registry");
  }
  options.responder.name_servers = arguments.name_servers;
  options.responder.ttl = static_cast<uint32_t>(arguments.ttl_s);
  options.patience = Duration::millis(arguments.patience_ms);
  options.queries_max = arguments.queries_max;
  options.connections_max = arguments.connections_max;
  options.connection_idle = Duration::millis(arguments.idle_ms);
  return options;
}

int run(const DnsArguments& arguments, const CellArguments& cell) {
  const auto refuse = [](std::string_view why, int code) {
    print_error("conclave dns: {}\n", why);
    return code;
  };
  CellOptions at;
  if (const int code = cell_options(cell, &at); code != 0) return code;
  at.keep_session = true;
  auto options = server_options(arguments);
  if (!options) return refuse(options.error().message, kExitUsage);
  auto file = os::LogFile::open(arguments.log_file);
  if (!file) return refuse(file.error().message, kDnsCannotStart);
  log::Level level = log::Level::info;
  os::parse_level_name(arguments.log_level, &level);
  os::install_log(*file, level);
  return run_on_cell(std::move(at), [&](CellRun& on) { return std::make_shared<DnsCommand>(on, *options, *file); });
}

}  // namespace

void add_dns_command(CLI::App& app, int* exit_code) {
  CLI::App* command =
      app.add_subcommand("dns", "run a name server that answers from files of the cell or from the registry");
  const auto arguments = std::make_shared<DnsArguments>();
  command
      ->add_option("--listen", arguments->listen,
                   fmt::format("address for queries by UDP and TCP (default port {}); may be repeated", kDnsPort))
      ->option_text("ADDRESS[:PORT]")
      ->required()
      ->expected(1)
      ->take_all();
  command
      ->add_option("--zone", arguments->zones,
                   "serve NAME and the names below it from PATH and the nodes below it; may be repeated")
      ->option_text("NAME=PATH")
      ->expected(1)
      ->take_all();
  command
      ->add_option("--registry", arguments->registries,
                   "serve the healthy services that an agent knows (default: the agent of this machine) as names below "
                   "NAME; may be repeated")
      ->option_text("NAME[=HOST:PORT]")
      ->expected(1)
      ->take_all();
  command
      ->add_option("--ns", arguments->name_servers,
                   "name of this server, relative to each zone unless it ends with a dot (default ns); may be repeated")
      ->type_name("NAME")
      ->expected(1)
      ->take_all();
  command
      ->add_option("--ttl", arguments->ttl_s,
                   "seconds for which resolvers may cache records without their own time (default 0)")
      ->check(CLI::Range(int64_t{0}, kTtlMax));
  command
      ->add_option("--patience", arguments->patience_ms,
                   "time after which a query is answered with SERVFAIL, in ms (default 2000)")
      ->check(CLI::Range(1, 60'000));
  command->add_option("--queries-max", arguments->queries_max, "look-ups in progress at a time (default 1000)")
      ->check(CLI::Range(1, 1'000'000));
  command->add_option("--connections-max", arguments->connections_max, "concurrent TCP connections (default 100)")
      ->check(CLI::Range(0, 100'000));
  command
      ->add_option("--idle", arguments->idle_ms,
                   "idle time after which a TCP connection is closed, in ms (default 10000)")
      ->check(CLI::Range(1, 3'600'000));
  command->add_option("--log-level", arguments->log_level, "lowest level to log (default info)")
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}));
  command->add_option("--log-file", arguments->log_file, "file to log to, instead of standard error")
      ->type_name("FILE");
  const auto cell = add_cell_arguments(command);
  command->remove_option(command->get_option("--json"));
  command->get_option("--output")->group("");  // it was always taken and has no meaning: no help shows it
  command->remove_option(command->get_option("--timeout"));
  command->footer(
      "docs/dns.md explains how names map to files. Exit codes: 0 stopped by SIGINT or SIGTERM; 1 could not start; 2 "
      "bad "
      "arguments. SIGHUP reopens the log file.");
  command->callback([=] { *exit_code = run(*arguments, *cell); });
}

}  // namespace conclave::cli
