#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <string>
#include <vector>

#include "cli/commands/commands.h"
#include "cli/commands/common_options.h"
#include "cli/migrate/check.h"
#include "cli/migrate/ensemble_file.h"
#include "cli/migrate/export.h"
#include "cli/migrate/import.h"
#include "cli/migrate/join.h"
#include "cli/migrate/servers_file.h"
#include "cli/terminal/print_text.h"
#include "consensus/factory/engine_kind.h"
#include "consensus/factory/factory.h"
#include "os/log/log_line.h"
#include "os/log/log_sink.h"
#include "os/read_file.h"
#include "settings/load.h"

namespace conclave::cli {
namespace {

constexpr char kMigrateExitCodes[] =
    "docs/migrate-from-zookeeper.md describes the steps. Exit codes: 0 done; 1 failed; 2 bad arguments.";

struct JoinArguments {
  std::string zoo_cfg, log_level = "info", log_file;
};

// Of the file and of its dynamicConfigFile. Both have been read once without errors.
std::vector<settings::Property> properties_of(const std::string& path) {
  std::vector<settings::Property> properties =
      settings::parse_properties(settings::read_text(os::read_whole_file, path).value_or(""));
  const auto dynamic = std::ranges::find(properties, "dynamicConfigFile", &settings::Property::key);
  if (dynamic == properties.end()) return properties;
  const auto servers =
      settings::parse_properties(settings::read_text(os::read_whole_file, dynamic->value).value_or(""));
  properties.insert(properties.end(), servers.begin(), servers.end());
  return properties;
}

int join(const JoinArguments& arguments) {
  settings::Problems found, problems;
  const server::Configuration configuration = server::load_zoo_cfg(arguments.zoo_cfg, os::read_whole_file, &found);
  for (const settings::Problem& problem : found.sorted()) {
    if (!is_of_cells_alone(problem)) problems.add(problem);
  }
  if (!problems.has_errors() && configuration.cell.members.size() < 2) {
    problems.error({.file = arguments.zoo_cfg, .line = 0},
                   "it names no servers of an ensemble: server.N=host:port:port");
  }
  ensemble::MemberSettings settings;
  std::shared_ptr<const ServerLogins> logins;
  if (!problems.has_errors()) {
    const auto properties = properties_of(arguments.zoo_cfg);
    settings = member_settings(configuration, properties, arguments.zoo_cfg, &problems);
    settings.keep_servers = ServersFile(arguments.zoo_cfg, settings.self);
    logins = read_server_logins(configuration.login.users, properties, arguments.zoo_cfg, &problems);
  }
  for (const settings::Problem& problem : problems.sorted()) print_error("{}\n", to_string(problem));
  if (problems.has_errors()) return static_cast<int>(server::ServerExit::configuration);
  auto file = os::LogFile::open(arguments.log_file);
  if (!file) {
    print_error("conclave migrate join: {}\n", file.error().message);
    return static_cast<int>(server::ServerExit::cannot_start);
  }
  log::Level level = log::Level::info;
  os::parse_level_name(arguments.log_level, &level);
  os::install_log(*file, level);
  return static_cast<int>(run_ensemble_member(configuration, settings, logins, *file));
}

struct EnsembleCheckArguments {
  std::string servers;
  int64_t timeout_ms = 2'000;
  bool json = false;
};

int check_ensemble(const EnsembleCheckArguments& arguments) {
  const auto servers = parse_servers(arguments.servers);
  if (!servers) {
    print_error("conclave migrate check: {}\n", servers.error().message);
    return kExitUsage;
  }
  return run_ensemble_check(
      {.servers = *servers, .timeout = Duration::millis(arguments.timeout_ms), .json = arguments.json});
}

void add_check(CLI::App* migrate, int* exit_code) {
  CLI::App* command = migrate->add_subcommand("check", "check an ensemble before one of its servers is replaced");
  const auto arguments = std::make_shared<EnsembleCheckArguments>();
  command->add_option("servers", arguments->servers, "client addresses of all servers")
      ->option_text("HOST:PORT,...")
      ->required();
  command->add_option("--timeout", arguments->timeout_ms, "time to wait for each answer, in ms (default 2000)")
      ->check(CLI::Range(1, 600'000));
  add_json_option(command, &arguments->json);
  command->footer("Changes nothing. Exit codes: 0 nothing stands in the way; 1 something does; 2 bad arguments.");
  command->callback([arguments, exit_code] { *exit_code = check_ensemble(*arguments); });
}

void add_import(CLI::App* migrate, int* exit_code) {
  CLI::App* command = migrate->add_subcommand("import", "make a new cell from the files of a stopped server");
  const auto options = std::make_shared<ApacheImportOptions>();
  const auto engine = std::make_shared<std::string>(to_string(consensus::kDefaultEngine));
  command->add_option("--zookeeper-data", options->from, "dataDir of the server, which is not changed")->required();
  command->add_option("--zookeeper-logs", options->logs, "its dataLogDir, if zoo.cfg names one");
  command->add_option(
      "--data", options->data,
      "the new data directory, which is created; with several replicas it gets a directory for each. Without "
      "it the command only says what is there");
  command->add_option("--replicas", options->founders, "N,N,...: the first replicas of the cell (default 1)")
      ->delimiter(',')
      ->allow_extra_args(false);
  command->add_option("--engine", *engine, "the future consensus.engine (default paxos)")
      ->check(CLI::IsMember(consensus::engine_names(), CLI::ignore_case));
  add_json_option(command, &options->json);
  command->footer(kMigrateExitCodes);
  command->callback([options, engine, exit_code] {
    if (options->json && !options->data.empty()) {
      fmt::print(stderr,
                 "conclave migrate import: --json says what is there, and --data makes a cell: use one of them\n");
      *exit_code = kExitUsage;
      return;
    }
    if (options->founders.empty()) options->founders = {1};
    options->engine = consensus::number_of(*consensus::parse_engine_kind(*engine));
    *exit_code = run_apache_import(*options);
  });
}

void add_export(CLI::App* migrate, int* exit_code) {
  CLI::App* command = migrate->add_subcommand("export", "make data directories for Apache ZooKeeper from a backup");
  const auto options = std::make_shared<ApacheExportOptions>();
  command->add_option("backup", options->backup, "backup made by `conclave backup save`")->required();
  command
      ->add_option("--zookeeper-data", options->data,
                   "new dataDir to create; with several servers, one subdirectory for each")
      ->required();
  command
      ->add_option("--servers", options->servers, "numbers of the servers as in their myid files: N,N,... (default 1)")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::Range(0, 254));
  command->footer(kMigrateExitCodes);
  command->callback([options, exit_code] {
    if (options->servers.empty()) options->servers = {1};
    *exit_code = run_apache_export(*options);
  });
}

void add_join(CLI::App* migrate, int* exit_code) {
  CLI::App* command = migrate->add_subcommand("join", "run one server of a working ensemble of Apache ZooKeeper");
  const auto arguments = std::make_shared<JoinArguments>();
  command->add_option("--zoo-cfg", arguments->zoo_cfg, "ZooKeeper's configuration of this server")
      ->type_name("FILE")
      ->required();
  command->add_option("--log-level", arguments->log_level, "lowest level to log (default info)")
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}, CLI::ignore_case));
  command->add_option("--log-file", arguments->log_file, "file to log to (default standard error)")->type_name("FILE");
  command->footer(
      "It stops at SIGINT or SIGTERM. Exit codes: 0 stopped; 1 could not start; 2 the configuration is refused; 3 the "
      "disk failed.");
  command->callback([arguments, exit_code] { *exit_code = join(*arguments); });
}

}  // namespace

void add_migrate_command(CLI::App& app, int* exit_code) {
  CLI::App* command = app.add_subcommand("migrate", "move from Apache ZooKeeper to Conclave, or back");
  command->require_subcommand(1);
  command->footer(kMigrateExitCodes);
  add_check(command, exit_code);
  add_import(command, exit_code);
  add_export(command, exit_code);
  add_join(command, exit_code);
}

}  // namespace conclave::cli
