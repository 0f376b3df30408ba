#include <algorithm>
#include <fmt/format.h>
#include <unistd.h>

#include "base/version/version.h"
#include "cli/command/command_line.h"
#include "frontend/etcd/calls/cluster_calls.h"
#include "services/etcd/start.h"

namespace conclave::cli {
namespace {

struct ServerArguments {
  etcd_convert::Options options;
  int64_t admin_port = 0;
};

int run(ServerArguments arguments) {
  const auto asks_for_version = [](const std::string& flag) { return flag == "--version" || flag == "-version"; };
  if (std::ranges::any_of(arguments.options.sources.flags, asks_for_version)) {
    // Installers read the first line.
    fmt::print("etcd Version: {}\nConclave Version: {}\n", frontend::etcd::kEtcdVersion, build_name());
    return 0;
  }
  for (char** variable = environ; *variable != nullptr; ++variable)
    arguments.options.sources.environment.emplace_back(*variable);
  return std::to_underlying(takeover::run_member(std::move(arguments.options), arguments.admin_port));
}

}  // namespace

void declare_etcd_server(CommandLine* command) {
  auto* arguments = command->make<ServerArguments>();
  command
      ->add_option("--ignore", arguments->options.ignored, "start although these security or unknown settings are lost")
      ->value_name("SETTING,...")
      ->comma_separated()
      ->environment("CONCLAVE_ETCD_IGNORE");
  command
      ->add_option("--admin-port", arguments->admin_port,
                   "port on 127.0.0.1 for commands (default: the first free one from 2181)")
      ->value_name("PORT")
      ->range(1, 65'535)
      ->environment("CONCLAVE_ADMIN_PORT");
  command->after_dashes = &arguments->options.sources.flags;
  command->footer =
      "Takes etcd's flags, its `ETCD_*` variables or its `--config-file`, and starts on etcd's data directory. The "
      "program "
      "does the same when it is called `etcd`. To give the options above as well, put `--` before etcd's flags. See "
      "docs/migrate/from-etcd.md.\nExit codes: 0 stopped by SIGINT or SIGTERM; 1 could not start; 2 invalid "
      "configuration; 3 to 5 as for `conclave server`.";
  command->example = "-- --name etcd1 --data-dir /var/lib/etcd";
  command->run = [=] { return run(*arguments); };
}

}  // namespace conclave::cli
