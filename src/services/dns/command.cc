#include <fmt/format.h>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "admin/session/cell_arguments.h"
#include "cli/command/command_line.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"
#include "process/process.h"
#include "server/configuration.h"
#include "services/dns/dns.h"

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
  process::Options process;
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
    return fail(ErrorKind::invalid_argument, "no DNS zone to serve: --zone or --registry is required");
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
  CellOptions at;
  if (const int code = cell_options(cell, &at); code != 0) return code;
  at.keep_session = true;
  auto options = server_options(arguments);
  if (!options) return refuse(options.error());
  process::Process process("dns", arguments.process);
  return serve_on_cell(process, std::move(at),
                       [&](CellRun& on) { return std::make_shared<DnsCommand>(on, *options, process); });
}

}  // namespace

void declare_dns(CommandLine* command) {
  auto* arguments = command->make<DnsArguments>();
  command
      ->add_option("--listen", arguments->listen,
                   fmt::format("address for queries by UDP and TCP (default port {}); may be repeated", kDnsPort))
      ->value_name("ADDRESS[:PORT]")
      ->required()
      ->several_values();
  command->add_option("--zone", arguments->zones, "serve the zone NAME from the subtree PATH; may be repeated")
      ->value_name("NAME=PATH")
      ->several_values();
  command
      ->add_option("--registry", arguments->registries,
                   "serve healthy services as DNS zone NAME, querying the registry agent at HOST:PORT (default: local "
                   "agent); may be repeated")
      ->value_name("NAME[=HOST:PORT]")
      ->several_values();
  command
      ->add_option(
          "--ns", arguments->name_servers,
          "name server for NS records, relative to the zone unless it ends with a dot (default ns); may be repeated")
      ->value_name("NAME")
      ->several_values();
  command
      ->add_option("--ttl", arguments->ttl_s,
                   "TTL for DNS records that specify none (default 0: resolvers do not cache them)")
      ->unit(settings::kSeconds)
      ->range(0, kTtlMax);
  command
      ->add_option("--query-timeout", arguments->patience_ms,
                   "timeout after which a pending query fails with SERVFAIL (default 2s)")
      ->alias("--patience")
      ->unit(settings::kMilliseconds)
      ->range(1, 60'000);
  command->add_option("--queries-max", arguments->queries_max, "maximum concurrent queries (default 1000)")
      ->range(1, 1'000'000);
  command
      ->add_option("--connections-max", arguments->connections_max, "maximum concurrent TCP connections (default 100)")
      ->range(0, 100'000);
  command->add_option("--idle", arguments->idle_ms, "idle time after which a TCP connection is closed (default 10s)")
      ->unit(settings::kMilliseconds)
      ->range(1, 3'600'000);
  add_process_options(command, &arguments->process);
  auto* cell = add_connection_arguments(command);
  // Earlier releases accepted this option, which has no effect.
  command->add_option("--output", *command->make<std::string>(), "")->choices({"text", "json"})->hidden();
  command->footer =
      "docs/addons/dns.md explains how DNS names map to files in the cell. Exit codes: 0 stopped by SIGINT or SIGTERM; "
      "1 could not start; 2 bad arguments. SIGHUP reopens the log file.";
  command->example = "--listen 127.0.0.1:5353 --zone example.test.=/dns";
  command->run = [=] { return run(*arguments, *cell); };
}

}  // namespace conclave::cli
