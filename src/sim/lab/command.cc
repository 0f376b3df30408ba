#include "cli/command/command_line.h"
#include "sim/lab/lab.h"
#include "sim/lab/simulation.h"

namespace conclave::cli {
namespace {

struct LabArguments {
  lab::LabOptions options;
  bool list = false;
};

}  // namespace

void declare_lab(CommandLine* command) {
  auto* arguments = command->make<LabArguments>();
  lab::LabOptions& options = arguments->options;
  command->add_option("file", options.opened, "script to open, or name of a built-in run")->value_name("FILE");
  command
      ->add_option("--address", options.listen.host,
                   "listen address; anyone who reaches it can run scripts (default 127.0.0.1)")
      ->value_name("ADDRESS");
  command->add_option("--port", options.listen.port, "listen port; 0 picks a free one (default 8090)")
      ->range(0, 65'535);
  command->add_option("--seconds", options.seconds_max, "how long a run may take (default 10s)")
      ->unit(settings::kSeconds)
      ->range(1, 3'600);
  command->add_option("--console", options.console, "URL of a cell's console to link to")->value_name("URL");
  command->add_flag("--list", arguments->list, "list the built-in runs and exit");
  command->footer = "Exit codes: 0 stopped by SIGINT or SIGTERM; 1 cannot listen; 2 bad arguments, or no such file.";
  command->example = "--port 8090";
  command->run = [=] {
    if (arguments->options.opened == lab::kSimulateWord) return lab::simulate();
    return arguments->list ? lab::list_runs() : lab::run_lab(arguments->options);
  };
}

}  // namespace conclave::cli
