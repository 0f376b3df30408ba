// `conclave migrate join`.
#include <ctime>
#include <string>

#include "cli/command/command_line.h"
#include "cli/options/common_options.h"
#include "os/read_file.h"
#include "process/process.h"
#include "server/check/check_files.h"
#include "server/check/check_places.h"
#include "services/ensemble/cell_start.h"
#include "services/ensemble/join.h"
#include "services/ensemble/readiness.h"

namespace conclave::cli {
namespace {

struct JoinArguments {
  std::string zoo_cfg;
  bool finish = false;
  bool check = false;
  process::Options process;
};

int join(JoinArguments arguments) {
  const std::string& file = arguments.zoo_cfg;
  settings::Problems problems;
  JoinConfiguration configuration{
      .file = file, .server = server::load_zoo_cfg(file, os::read_whole_file, &problems), .member = {}, .logins = {}};
  const auto fence = fence_of_replica(configuration.server);
  const bool has_finished = fence && fence->has_value();
  if (!has_finished) configuration = read_join_configuration(file, arguments.finish, &(problems = {}));
  std::string checked = "already a replica of a cell";
  if (arguments.check && !problems.has_errors()) {
    server::become_owner(configuration.server.replica.data_directory);
    if (!fence) {
      problems.error({file, 0}, fence.error().message);
    } else if (has_finished) {
      server::check_files(configuration.server, file, std::time(nullptr), &problems);
    } else {
      checked = check_before_join(configuration, arguments.finish, &problems);
    }
  }
  for (const settings::Problem& problem : problems.sorted()) print_error("{}\n", to_string(problem));
  if (problems.has_errors()) return static_cast<int>(server::ServerExit::configuration);
  if (arguments.check) {
    print_note("server {} is ready: {}\n", configuration.server.replica.id, checked);
    return 0;
  }
  arguments.process.core_files |= configuration.server.replica.core_files;
  process::Process process("server", arguments.process);
  if (const auto opened = process.open_log(); !opened) return exit_status(opened);
  return static_cast<int>(run_join(std::move(configuration), process));
}

}  // namespace

void declare_migrate_join(CommandLine* command) {
  auto* arguments = command->make<JoinArguments>();
  command->add_option("--zoo-cfg", arguments->zoo_cfg, "this server's ZooKeeper configuration file")
      ->value_name("FILE")
      ->required();
  command->add_flag("--finish", arguments->finish,
                    "become a cell, permanently, as soon as all servers run with this option");
  command->add_flag("--check", arguments->check,
                    "check the configuration and ZooKeeper's data, and exit; ZooKeeper may be running");
  add_process_options(command, &arguments->process);
  command->footer =
      "The server runs until SIGINT or SIGTERM. Once the ensemble has become a cell, the same command runs a replica "
      "of that cell. Exit codes: 0 stopped; 1 could not start; 2 invalid configuration, or the check failed; 3 the "
      "disk failed; 4 and 5 as for `conclave server`.";
  command->example = "--zoo-cfg /etc/zookeeper/conf/zoo.cfg";
  command->run = [=] { return join(*arguments); };
}

}  // namespace conclave::cli
