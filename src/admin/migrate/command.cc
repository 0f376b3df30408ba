#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <unistd.h>
#include <vector>

#include "admin/member/arguments.h"
#include "admin/migrate/check.h"
#include "admin/migrate/export.h"
#include "admin/migrate/finish.h"
#include "admin/migrate/import.h"
#include "admin/migrate/rollback.h"
#include "cli/command/command_line.h"
#include "cli/options/addresses.h"
#include "cli/options/common_options.h"
#include "consensus/factory/engine_kind.h"
#include "consensus/factory/factory.h"

namespace conclave::cli {
namespace {

constexpr char kMigrateExitCodes[] =
    "docs/migrate/from-zookeeper.md describes the migration steps. Exit codes: 0 done; 1 failed; 2 bad arguments.";

struct EnsembleCheckArguments {
  std::string servers;
  int64_t timeout_ms = 2'000;
  bool json = false;
};

int check_ensemble(const EnsembleCheckArguments& arguments) {
  const auto servers = parse_servers(arguments.servers);
  if (!servers) return refuse(servers.error());
  return run_ensemble_check(
      {.servers = *servers, .timeout = Duration::millis(arguments.timeout_ms), .json = arguments.json});
}

void add_check(CommandLine* migrate) {
  CommandLine* command =
      migrate->add_subcommand("check", "check a ZooKeeper ensemble before one of its servers is replaced");
  auto* arguments = command->make<EnsembleCheckArguments>();
  command->add_option("servers", arguments->servers, "client addresses of all ZooKeeper servers")
      ->value_name("HOST:PORT,...")
      ->required();
  command->add_option("--timeout", arguments->timeout_ms, "time to wait for each server's reply (default 2s)")
      ->unit(settings::kMilliseconds)
      ->range(1, 600'000);
  add_json_option(command, &arguments->json);
  command->footer =
      "This command changes nothing. Exit codes: 0 ready to migrate; 1 problems were found; 2 bad arguments.";
  command->example = "zk1:2181,zk2:2181,zk3:2181";
  command->run = [=] { return check_ensemble(*arguments); };
}

void add_import(CommandLine* migrate) {
  CommandLine* command = migrate->add_subcommand("import", "create a new cell from a stopped ZooKeeper server's files");
  auto* options = command->make<ApacheImportOptions>();
  auto* engine = command->make<std::string>(to_string(consensus::kDefaultEngine));
  command->add_option("--zookeeper-data", options->from, "the ZooKeeper server's dataDir, which is not modified")
      ->required();
  command->add_option("--zookeeper-logs", options->logs, "the ZooKeeper server's dataLogDir, if zoo.cfg sets one");
  command->add_option("--data", options->data,
                      "data directory to create, with one subdirectory per replica if there are several; without this "
                      "option, the ZooKeeper data is only inspected");
  command->add_option("--replica-ids", options->founders, "IDs of the new cell's replicas (default 1)")
      ->alias("--replicas")
      ->value_name("N,N,...")
      ->comma_separated();
  command->add_option("--engine", *engine, "consensus engine of the new cell (default paxos)")
      ->choices(consensus::engine_names(), Option::Case::ignored);
  add_json_option(command);
  command->footer = kMigrateExitCodes;
  command->example = "--zookeeper-data /var/lib/zookeeper --data imported";
  command->run = [=] {
    if (options->founders.empty()) options->founders = {1};
    options->engine = consensus::number_of(*consensus::parse_engine_kind(*engine));
    return run_apache_import(*options);
  };
}

void add_export(CommandLine* migrate) {
  CommandLine* command =
      migrate->add_subcommand("export", "create data directories for Apache ZooKeeper from a backup");
  auto* options = command->make<ApacheExportOptions>();
  command->add_option("backup", options->backup, "backup made by `conclave backup save`")->required();
  command
      ->add_option("--zookeeper-data", options->data,
                   "ZooKeeper dataDir to create, with one subdirectory per server if there are several")
      ->required();
  command->add_option("--server-ids", options->servers, "server IDs, as in the myid files (default 1)")
      ->alias("--servers")
      ->value_name("N,N,...")
      ->comma_separated()
      ->range(0, 254);
  add_json_option(command);
  command->footer = kMigrateExitCodes;
  command->example = "cell.backup --zookeeper-data exported";
  command->run = [=] {
    if (options->servers.empty()) options->servers = {1};
    return run_apache_export(*options);
  };
}

struct FinishArguments : ConnectionArguments {
  bool check = false;
  bool yes = false;
};

void add_finish(CommandLine* migrate) {
  CommandLine* command = migrate->add_subcommand("finish", "turn an ensemble of `migrate join` servers into a cell");
  auto* arguments = command->make<FinishArguments>();
  add_connection_options(command, arguments, Duration::seconds(60), "60s");
  command->add_flag("--check", arguments->check, "only check that all servers are ready");
  command->add_flag("--yes", arguments->yes, "do not ask for confirmation on a terminal");
  command->footer = std::string("List all servers in --servers. The command can be repeated. ") + kMigrateExitCodes;
  command->example = "--servers zk1:2181,zk2:2181,zk3:2181";
  command->run = [=] {
    auto servers = read_options(*arguments);
    if (!servers) return refuse(servers.error());
    return exit_status(finish_migration({.servers = *std::move(servers),
                                         .only_checks = arguments->check,
                                         .asks = !arguments->yes && ::isatty(STDIN_FILENO) == 1}));
  };
}

void add_rollback(CommandLine* migrate) {
  CommandLine* command =
      migrate->add_subcommand("rollback", "convert a stopped replica's data into ZooKeeper's files, in place");
  auto* zoo_cfg = command->make<std::string>();
  command->add_option("--zoo-cfg", *zoo_cfg, "this server's ZooKeeper configuration file")
      ->value_name("FILE")
      ->required();
  add_json_option(command);
  command->footer = kMigrateExitCodes;
  command->example = "--zoo-cfg /etc/zookeeper/conf/zoo.cfg";
  command->run = [=] { return run_rollback(*zoo_cfg); };
}

}  // namespace

void declare_migrate(CommandLine* command) {
  command->footer = kMigrateExitCodes;
  add_check(command);
  add_finish(command);
  add_rollback(command);
  add_import(command);
  add_export(command);
}

}  // namespace conclave::cli
