#include <algorithm>
#include <fmt/ranges.h>

#include "admin/member/find_master.h"
#include "admin/session/named_servers.h"
#include "admin/session/report.h"
#include "admin/status/builds.h"
#include "admin/status/upkeep.h"
#include "cli/command/command_line.h"
#include "cli/command/print_text.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"
#include "cli/options/tls_files.h"

namespace conclave::cli {
namespace {

struct StatusArguments {
  std::string servers;
  std::vector<std::string> named;  // the same, without the option
  std::vector<std::string> auth;
  TlsFiles tls;
  int64_t timeout_ms = 2'000;
  bool json = false;
  bool wide = false;
};

int run(const StatusArguments& arguments) {
  if (arguments.wide && std::ranges::count(arguments.named, "json") > 0) {  // a habit from etcdctl
    return refuse("-w means --wide, not an output format: use --json for JSON (or json:2181 if json is a host name)");
  }
  const auto servers = arguments.named.empty() ? zookeeper_servers(arguments.servers, arguments.tls)
                                               : parse_servers(fmt::format("{}", fmt::join(arguments.named, ",")));
  if (!servers) return refuse(servers.error());
  const auto tls = read_tls(arguments.tls);
  if (!tls) return refuse(tls.error());
  if (auto good = check_auth(arguments.auth); !good) return refuse(good.error());
  const auto cell = ask_cell({*servers, *tls, arguments.auth, Duration::millis(arguments.timeout_ms)});
  if (!cell) return refuse(cell.error(), 1);
  print_text(stdout, arguments.json ? json_text(*cell) : table_text(*cell, arguments.wide));
  if (!arguments.json) print_text(stdout, builds_text(*cell) + upkeep_text(*cell));
  if (const ReplicaReport& named = cell->replicas.front();
      servers->size() == 1 && named.works() && named.status.members.empty()) {
    print_text(stderr,
               "note: this server does not list the other members; give the addresses of all members to check the "
               "whole cell\n");
  }
  return cell->healthy() ? 0 : 1;
}

}  // namespace

void declare_status(CommandLine* command) {
  auto* arguments = command->make<StatusArguments>();
  add_servers_option(command, &arguments->servers, "ZooKeeper clients", kZooKeeperPort);
  command->add_option("replicas", arguments->named, "server addresses, as an alternative to --servers")
      ->value_name("HOST[:PORT] ...");
  command->add_option("--timeout", arguments->timeout_ms, "time to wait for each server's reply (default 2s)")
      ->unit(settings::kMilliseconds)
      ->range(1, 600'000);
  command->add_flag("--wide,-w", arguments->wide, "show all columns, even if they do not fit the screen");
  add_auth_option(command, &arguments->auth, "credentials of the super user, if the servers do not permit mntr");
  add_tls_options(command, &arguments->tls);
  add_json_option(command, &arguments->json);
  command->footer =
      "Exit codes: 0 available; 1 no single master, no quorum, replicas of different cells, or no given replica "
      "works; 2 bad arguments.";
  command->example = "--servers 10.0.0.1";
  command->run = [=] { return run(*arguments); };
}

}  // namespace conclave::cli
