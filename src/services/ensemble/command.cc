// `conclave migrate join`.
#include <algorithm>
#include <string>
#include <vector>

#include "cli/command/command_line.h"
#include "cli/options/common_options.h"
#include "os/read_file.h"
#include "process/process.h"
#include "services/ensemble/ensemble_file.h"
#include "services/ensemble/join.h"
#include "services/ensemble/servers_file.h"
#include "settings/load.h"

namespace conclave::cli {
namespace {

struct JoinArguments {
  std::string zoo_cfg;
  process::Options process;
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

int join(JoinArguments arguments) {
  settings::Problems found, problems;
  const server::Configuration configuration = server::load_zoo_cfg(arguments.zoo_cfg, os::read_whole_file, &found);
  for (const settings::Problem& problem : found.sorted()) {
    if (!problem.is_only_for_cells) problems.add(problem);
  }
  if (!problems.has_errors() && configuration.cell.members.size() < 2) {
    problems.error({.file = arguments.zoo_cfg, .line = 0},
                   "the configuration file lists no ensemble servers: add lines of the form server.N=host:port:port");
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
  arguments.process.core_files |= configuration.replica.core_files;
  process::Process process("server", arguments.process);
  if (const auto opened = process.open_log(); !opened) return exit_status(opened);
  return static_cast<int>(run_ensemble_member(configuration, settings, logins, process));
}

}  // namespace

void declare_migrate_join(CommandLine* command) {
  auto* arguments = command->make<JoinArguments>();
  command->add_option("--zoo-cfg", arguments->zoo_cfg, "this server's ZooKeeper configuration file")
      ->value_name("FILE")
      ->required();
  add_process_options(command, &arguments->process);
  command->footer =
      "The server runs until SIGINT or SIGTERM. Exit codes: 0 stopped; 1 could not start; 2 invalid configuration; 3 "
      "the disk failed.";
  command->example = "--zoo-cfg /etc/zookeeper/conf/zoo.cfg";
  command->run = [=] { return join(*arguments); };
}

}  // namespace conclave::cli
