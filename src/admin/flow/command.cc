// `conclave flow`.

#include "admin/flow/flow.h"
#include "admin/session/cell_arguments.h"
#include "cli/command/command_line.h"
#include "cli/options/common_options.h"

namespace conclave::cli {

void declare_flow(CommandLine* flow) {
  flow->footer =
      "Exit codes: 0 done; 1 the request was refused, or the flow is missing or invalid; 2 bad arguments, or the data "
      "directory cannot be read; 3 the cell did not answer or refused the session.";

  CommandLine* line = flow->add_subcommand("line", "show the checkpoints that a flow would roll back to, and why");
  auto* name = line->make<std::string>();
  line->add_option("name", *name, "name of the flow")->required()->value_name("NAME");
  auto* cell = add_cell_arguments(line);
  line->example = "orders";
  line->run = [=] { return run_with(*cell, [&](CellRun& run) { run_flow_line(run, *name); }); };

  struct Arguments {
    std::string directory;
    ReplayRange range;
    bool json = false;
  };
  CommandLine* replay =
      flow->add_subcommand("replay", "show the messages that a flow process has logged, and how to replay them");
  auto* arguments = replay->make<Arguments>();
  replay->add_option("directory", arguments->directory, "data directory of one process of the flow")
      ->required()
      ->value_name("DIR");
  replay
      ->add_option("--until", arguments->range.until,
                   "number of the last recorded input to replay (default: replay all)")
      ->value_name("N");
  replay->add_option("--last", arguments->range.shown, "number of recorded inputs to show (default 10)")
      ->value_name("N");
  add_json_option(replay, &arguments->json);
  replay->example = "/var/lib/orders/worker-1 --last 20";
  replay->run = [=] { return show_history(arguments->directory, arguments->range, arguments->json); };
}

}  // namespace conclave::cli
