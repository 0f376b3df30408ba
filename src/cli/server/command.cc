#include <ctime>
#include <fmt/format.h>
#include <string>
#include <utility>

#include "base/printing/json.h"
#include "base/printing/layout.h"
#include "cli/command/command_line.h"
#include "cli/command/print_text.h"
#include "cli/options/common_options.h"
#include "cli/server/tree_size.h"
#include "consensus/factory/engine_kind.h"
#include "os/read_file.h"
#include "process/process.h"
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
};

// An object a line, in an array.
void print_settings_json() {
  std::string_view before = "[";
  server::Configuration defaults;
  for (const settings::Setting& setting : table_of(defaults)) {
    fmt::print(R"({}{{"name":{},"type":{},"default":{},"zoo_cfg":{},"meaning":{},"choices":{}}})", before,
               json_string(setting.name), json_string(settings::type_of(setting)),
               json_string(settings::value_text(setting)),
               setting.zoo_name.empty() ? "null" : json_string(setting.zoo_name), json_string(setting.meaning),
               json_strings(std::vector<std::string>(setting.choices.begin(), setting.choices.end())));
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
    invocation().json ? print_settings_json() : print_settings();
    return 0;
  }
  if (arguments.config.empty() == arguments.zoo_cfg.empty())
    return refuse("exactly one of --config and --zoo-cfg is required");
  settings::Problems problems;
  server::Configuration configuration = arguments.config.empty()
                                            ? server::load_zoo_cfg(arguments.zoo_cfg, os::read_whole_file, &problems)
                                            : server::load_toml(arguments.config, os::read_whole_file, &problems);
  const settings::Table table = table_of(configuration);
  for (const auto& [name, value] : {std::pair("consensus.engine", arguments.engine),
                                    {"log.level", arguments.log_level},
                                    {"log.file", arguments.log_file}}) {
    if (!value.empty()) (void)set_text(*table.find(name), value);  // the parser has checked it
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
          fmt::format("; permissions were checked for {}, the owner of {}", user, configuration.replica.data_directory);
      fmt::print(stderr, "the configuration is invalid: {} error{}{}\n", count, count == 1 ? "" : "s",
                 user.empty() ? "" : rights);
      return static_cast<int>(server::ServerExit::configuration);
    }
    print_json_result(JsonObject()
                          .number("replica", configuration.replica.id)
                          .number("members", configuration.cell.members.size())
                          .text("cell", configuration.cell.name)
                          .text("engine", consensus::to_string(configuration.replica.options.engine)));
    print_note("the configuration is good: replica {} of {}, cell \"{}\", engine {}\n", configuration.replica.id,
               configuration.cell.members.size(), configuration.cell.name,
               consensus::to_string(configuration.replica.options.engine));
    return 0;
  }

  process::Process process("server", {.log_level = std::string(to_string(configuration.log.level)),
                                      .log_file = configuration.log.file,
                                      .core_files = configuration.replica.core_files});
  if (const auto opened = process.open_log(); !opened) return exit_status(opened);
  for (const settings::Problem& problem : problems.sorted()) {
    log::warning("config", problem.reason, {{"file", problem.where.file}, {"line", problem.where.line}});
  }
  server::warn_if_root_writes_for_another(configuration.replica.data_directory);
  return static_cast<int>(server::run_server(configuration, process));
}

}  // namespace

void declare_server(CommandLine* command) {
  auto* arguments = command->make<ServerArguments>();
  command->add_option("--config,-c", arguments->config, "configuration in TOML (docs/operate/configuration.md)")
      ->value_name("FILE");
  command->add_option("--zoo-cfg", arguments->zoo_cfg, "configuration in ZooKeeper's format")->value_name("FILE");
  command->add_flag("--check", arguments->check, "check the configuration and the files that it names, and exit");
  command->add_flag("--settings", arguments->list_settings, "list every setting and exit");
  command->add_flag("--ignore-zookeeper-data", arguments->ignore_zookeeper_data,
                    "ignore Apache ZooKeeper data in the data directory");
  command->add_option("--engine", arguments->engine, "consensus engine; overrides consensus.engine")
      ->choices(consensus::engine_names(), Option::Case::ignored);
  command->add_option("--log-level", arguments->log_level, "lowest level to log; overrides log.level")
      ->choices({"debug", "info", "warning", "error"}, Option::Case::ignored);
  command->add_option("--log-file", arguments->log_file, "log file; overrides log.file")->value_name("FILE");
  add_json_option(command);
  command->footer =
      "--json applies to --settings and --check. Exit codes: 0 stopped by SIGINT or SIGTERM; 1 could not start; 2 "
      "invalid configuration; 3 disk failure; 4 the in-memory state is corrupt (a restart rebuilds it); 5 the data "
      "directory is superseded, outdated or from another cell of the same name. SIGHUP reopens the log file.";
  command->example = "--config /etc/conclave/conclave.toml";
  command->run = [=] { return run(*arguments); };
}

}  // namespace conclave::cli
