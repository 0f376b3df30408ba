#include <memory>

#include "cli/lab/lab.h"
#include "cli/lab/simulation.h"
#include "cli/programs/one_command.h"
#include "cli/programs/programs.h"

namespace conclave::cli {
namespace {

struct LabArguments {
  lab::LabOptions options;
  bool list = false;
};

void add_lab_command(CLI::App& app, int* exit_code) {
  CLI::App* command = app.add_subcommand(kLab.name, kLab.what);
  const auto arguments = std::make_shared<LabArguments>();
  lab::LabOptions& options = arguments->options;
  command->add_option("file", options.opened, "a script to open, or the name of a run")->type_name("FILE");
  command
      ->add_option("--address", options.listen.host,
                   "where to listen; beyond this machine, others may run scripts here (default 127.0.0.1)")
      ->type_name("ADDRESS");
  command->add_option("--port", options.listen.port, "and on which port; 0: any that is free (default 8090)")
      ->check(CLI::Range(0, 65'535));
  command->add_option("--seconds", options.seconds_max, "how long a run may take (default 10)")
      ->check(CLI::Range(1, 3'600));
  command->add_option("--console", options.console, "address of a cell's console, to which the page leads")
      ->type_name("URL");
  command->add_flag("--list", arguments->list, "print the runs that it brings, and end");
  command->footer("Exit codes: 0 ended by a signal; 1 cannot listen there; 2 bad arguments, or no such file.");
  command->callback(
      [arguments, exit_code] { *exit_code = arguments->list ? lab::list_runs() : lab::run_lab(arguments->options); });
}

}  // namespace
}  // namespace conclave::cli

int main(int argc, char** argv) {
  if (argc == 3 && argv[2] == conclave::cli::lab::kSimulateWord) return conclave::cli::lab::simulate();
  return conclave::cli::run_one_command(argc, argv, conclave::cli::add_lab_command);
}
