#include <ctime>
#include <fmt/format.h>
#include <memory>
#include <string>
#include <utility>

#include "base/printing/json.h"
#include "base/printing/layout.h"
#include "cli/check/tree_size.h"
#include "cli/commands/commands.h"
#include "cli/commands/common_options.h"
#include "cli/terminal/print_text.h"
#include "consensus/factory/engine_kind.h"
#include "os/log/log_line.h"
#include "os/log/log_sink.h"
#include "os/read_file.h"
#include "server/check/check_files.h"
#include "server/check/check_places.h"
#include "server/configuration.h"
#include "server/replica/zookeeper_data.h"
#include "server/server.h"
#include "settings/load.h"

namespace conclave::cli {
namespace {

struct ServerArguments {
  std::string config;
  std::string zoo_cfg;
  std::string engine;
  std::string log_level;
  std::string log_file;
  bool ignore_zookeeper_data = false;
  bool check = false;
  bool list_settings = false;
  bool json = false;  // the settings
};

// An object a line, in an array.
void print_settings_json() {
  std::string_view before = "[";
  server::Configuration defaults;
  for (const settings::Setting& setting : table_of(defaults)) {
    fmt::print(R"({}{{"name":{},"type":{},"default":{},"zoo_cfg":{},"meaning":{}}})", before, json_string(setting.name),
               json_string(settings::type_of(setting)), json_string(settings::value_text(setting)),
               setting.zoo_name.empty() ? "null" : json_string(setting.zoo_name), json_string(setting.meaning));
    before = ",\n ";
  }
  fmt::print("]\n");
}

void print_settings() {
  server::Configuration defaults;
  for (const settings::Setting& setting : table_of(defaults)) {
    const std::string zoo = setting.zoo_name.empty() ? "" : fmt::format("; zoo.cfg: {}", setting.zoo_name);
    const std::string text = fmt::format("{}\n    {}, default {}{}\n    {}\n", setting.name, settings::type_of(setting),
                                         settings::value_text(setting), zoo, setting.meaning);
    fmt::print("{}", wrapped(text, kScreenWidth));
  }
}

int run(const ServerArguments& arguments) {
  if (arguments.list_settings) {
    arguments.json ? print_settings_json() : print_settings();
    return 0;
  }
  if (arguments.config.empty() == arguments.zoo_cfg.empty()) {
    fmt::print(stderr, "conclave server: give either --config or --zoo-cfg\n");
    return kExitUsage;
  }
  settings::Problems problems;
  server::Configuration configuration = arguments.config.empty()
                                            ? server::load_zoo_cfg(arguments.zoo_cfg, os::read_whole_file, &problems)
                                            : server::load_toml(arguments.config, os::read_whole_file, &problems);
  const settings::Table table = table_of(configuration);
  for (const auto& [name, value] : {std::pair("consensus.engine", arguments.engine),
                                    {"log.level", arguments.log_level},
                                    {"log.file", arguments.log_file}}) {
    if (!value.empty()) (void)set_text(*table.find(name), value);  // CLI11 has checked it
  }
  if (arguments.ignore_zookeeper_data) configuration.replica.ignore_zookeeper_data = true;
  if (!problems.has_errors())
    server::check_zookeeper_data(configuration.replica, !arguments.zoo_cfg.empty(), &problems);

  std::string user;
  if (!problems.has_errors() && arguments.check) {
    const std::string& file = arguments.config.empty() ? arguments.zoo_cfg : arguments.config;
    user = server::become_owner(configuration.replica.data_directory);
    server::check_files(configuration, file, std::time(nullptr), &problems);
    server::check_places(configuration, file, &problems);
    if (!problems.has_errors()) check_tree_size(configuration, file, &problems);
  }
  if (problems.has_errors() || arguments.check) {
    for (const settings::Problem& problem : problems.sorted()) print_error("{}\n", to_string(problem));
    if (problems.has_errors()) {
      const size_t count = problems.error_count();
      const std::string rights =
          fmt::format("; {} owns {}, and was to read and write", user, configuration.replica.data_directory);
      fmt::print(stderr, "the configuration is refused: {} error{}{}\n", count, count == 1 ? "" : "s",
                 user.empty() ? "" : rights);
      return static_cast<int>(server::ServerExit::configuration);
    }
    fmt::print("the configuration is good: replica {} of {}, cell \"{}\", engine {}\n", configuration.replica.id,
               configuration.cell.members.size(), configuration.cell.name,
               consensus::to_string(configuration.replica.options.engine));
    return 0;
  }

  auto file = os::LogFile::open(configuration.log.file);
  if (!file) {
    print_error("conclave server: {}\n", file.error().message);
    return static_cast<int>(server::ServerExit::cannot_start);
  }
  os::install_log(*file, configuration.log.level);
  for (const settings::Problem& problem : problems.sorted()) {
    log::warning("config", problem.reason, {{"file", problem.where.file}, {"line", problem.where.line}});
  }
  return static_cast<int>(server::run_server(configuration, *file));
}

}  // namespace

void add_server_command(CLI::App& app, int* exit_code) {
  CLI::App* command = app.add_subcommand("server", "run one replica");
  const auto arguments = std::make_shared<ServerArguments>();
  command->add_option("--config,-c", arguments->config, "configuration in TOML (docs/configuration.md)")
      ->type_name("FILE");
  command->add_option("--zoo-cfg", arguments->zoo_cfg, "configuration in ZooKeeper's format")->type_name("FILE");
  command->add_flag("--check", arguments->check, "check the configuration and the files that it names, and exit");
  command->add_flag("--settings", arguments->list_settings, "list every setting and exit");
  command->add_flag("--ignore-zookeeper-data", arguments->ignore_zookeeper_data,
                    "start empty even if the directory has Apache ZooKeeper's data, which is not read");
  command->add_option("--engine", arguments->engine, "consensus engine, instead of consensus.engine")
      ->check(CLI::IsMember(consensus::engine_names(), CLI::ignore_case));
  command->add_option("--log-level", arguments->log_level, "lowest level to log, instead of log.level")
      ->check(CLI::IsMember({"debug", "info", "warning", "error"}, CLI::ignore_case));
  command->add_option("--log-file", arguments->log_file, "file to log to, instead of log.file")->type_name("FILE");
  add_json_option(command, &arguments->json);
  command->footer(
      "--json goes with --settings. Exit codes: 0 stopped by SIGINT or SIGTERM; 1 could not start; 2 the configuration "
      "is refused; 3 the disk failed and the replica stopped; 4 its state was wrong, and a start rebuilds it; 5 "
      "its data is superseded, outdated or of another cell. SIGHUP reopens the log file.");
  command->callback([arguments, exit_code] { *exit_code = run(*arguments); });
}

}  // namespace conclave::cli
